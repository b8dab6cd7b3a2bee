#!/bin/sh
# A stand-in for systemctl that runs the commands of the package's unit. stand-ins.sh has the variables.
set -e
line() {
    sed -z 's/\\\n//g' "$SOURCE/packaging/debian/hexad.service" | sed -n -e "s| /etc/| $ROOT/etc/|" -e 's|/usr/bin/||g' -e "s|^$1=-*||p"
}

runs() { [ -e "$ROOT/running" ] && ! flock -n "$ROOT/running" true; }

stop() {
    runs || return 0
    kill "$(cat "$ROOT/pid")"
    flock "$ROOT/running" true
}

# As with Type=notify, it goes on when the server listens.
start() {
    exec 9>"$ROOT/running"
    flock 9
    sh -c "exec $(line ExecStart)" >>"$ROOT/journal" 2>&1 &
    echo $! >"$ROOT/pid"
    exec 9>&-
    until ss -Hltn | grep -q :6379; do
        runs
        sleep 0.1
    done
    eval "$(line ExecStartPost)"
}

case $1 in
cat | enable) ;;
is-active) runs ;;
stop) stop ;;
restart)
    stop
    start
    ;;
*) exit 1 ;;
esac
