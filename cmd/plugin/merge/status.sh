# Carries out the command status where the release's ConfigMap is missing, or has no
# SidecarTemplate.
#
# Sets no shared variable.

old_status() { read_texts && show_status; }
