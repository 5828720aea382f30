#!/bin/sh
# A preStop hook that drains its capture. $1: the seconds after which it gives up.
api=http://$POD_IP:8300
deadline=$(($(date +%s) + $1))

# Prints the response without spaces, or nothing after an error or a timeout.
request() {
  body=$(curl -sSf --noproxy '*' --max-time 5 "$@") && echo "$body" | tr -d ' \n'
}

while [ "$(date +%s)" -lt "$deadline" ]; do
  status=$(request "$api/status") # each time: the id and the coordinator can change
  id=$(echo "$status" | sed -n 's/.*"id":"\([^"]*\)".*/\1/p')
  case $status in
    *'"is_owner":true'*)
      request -X POST "$api/api/v2/owner/resign"
      ;;
    *'"is_owner":false'*)
      left=$(request -X PUT -d "{\"capture_id\":\"$id\"}" "$api/api/v1/captures/drain")
      [ "$left" = '{"current_table_count":0}' ] && exit 0
      ;;
  esac
  sleep 1
done
exit 1
