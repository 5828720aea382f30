# This file serves older installations, and gets fixes only.
#
# kubectl-ticdc_drain sources it where no controller does the rollout: for releases before 0.3, for
# preflight.enabled=false, and where the sidecar is merged into StatefulSets. Then this machine
# drains and replaces the pods. It also answers `check` before there is a SidecarTemplate.
#
# It reads the cluster only through the functions of lib/kubectl.sh in kubectl-ticdc_drain.
#
# Sets no shared variable.
#
# kubectl-ticdc_drain sets or uses many of the variables of this file.
# shellcheck shell=sh disable=SC2034,SC2154

. ./merge/queries.sh
. ./merge/pods.sh
. ./merge/release.sh
. ./merge/state.sh
. ./merge/findings.sh
. ./merge/controller.sh
. ./merge/admission.sh
. ./merge/drain.sh
. ./merge/replace.sh
. ./merge/statefulset.sh
. ./merge/check_release.sh
. ./merge/check_pods.sh
. ./merge/check.sh
. ./merge/status.sh
. ./merge/rollout.sh
. ./merge/upgrade.sh
