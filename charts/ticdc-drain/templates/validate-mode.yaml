{{- /* Refuses a release without a mode. It renders no object, and Helm renders it before all files that read the mode. A default would let an upgrade
       that has forgotten its values change which pods are protected. The schema could refuse it too, but could not name that cause. */ -}}
{{- if not (.Values.sidecarTemplate).rollout -}}
  {{- $value := print (include "ticdc-drain.valuesPrefix" .) "sidecarTemplate.rollout" -}}
  {{- $problem := printf "Nothing was changed: the Helm value %s is missing. Its modes are Look (a dry run), NewPods, AllPods and Remove." $value -}}
  {{- if .Release.IsUpgrade -}}
    {{- fail (cat $problem "This command would drop all your values: add -f with your values file, or --reset-then-reuse-values") -}}
  {{- end -}}
  {{- fail (printf "%s Begin with --set %s=Look (docs/install.md#look-first)" $problem $value) -}}
{{- end -}}
