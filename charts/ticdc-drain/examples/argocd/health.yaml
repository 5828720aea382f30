# Without this check Argo CD calls a release Healthy while its rollout runs, or is refused. Add the key
# to the ConfigMap argocd-cm:
#
#   kubectl patch configmap argocd-cm -n argocd --patch-file health.yaml
data:
  resource.customizations.health.drain.ticdc.dev_SidecarTemplate: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the ticdc-drain controller to process this SidecarTemplate"}
    end

    local is_true = {}
    for _, condition in ipairs(status.conditions or {}) do
      is_true[condition.type] = condition.status == "True"
    end
    local health = "Progressing"
    if is_true.Stalled then
      health = "Degraded"
    elseif is_true.Ready then
      health = "Healthy"
    end
    return {status = health, message = (status.reason or "Unknown") .. ": " .. (status.message or "")}
