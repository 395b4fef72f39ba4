#!/bin/bash
# Imitates etcd 3.7 with the older release in IMITATING_ETCD: the experimental flags have stable names.
for flag; do
  case $flag in
    --version) echo 'etcd Version: 3.7.0' && exit ;;
    --experimental-*) echo "flag provided but not defined: $flag" >&2 && exit 2 ;;
  esac
done
exec "$IMITATING_ETCD" "${@/#--watch-progress-notify-interval/--experimental-watch-progress-notify-interval}"
