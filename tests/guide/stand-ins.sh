# Stand-ins for the machines and programs that docs/start/packages.md needs. They run Hexad as a plain process, with the configuration and the
# arguments of the packages. SOURCE is the source tree, and ROOT the directory that stands for the root of a machine.

# machines COUNT: network namespaces m1, m2, … with the addresses 10.0.0.1, 10.0.0.2, …
machines() {
    mount -t tmpfs none /run
    ip link add name switch type bridge
    ip link set switch up
    for number in $(seq "$1"); do
        ip netns add "m$number"
        ip link add name "port$number" type veth peer name eth0 netns "m$number"
        ip link set "port$number" master switch up
        ip -n "m$number" address add "10.0.0.$number/24" dev eth0
        ip -n "m$number" link set eth0 up
        ip -n "m$number" link set lo up
    done
}

# Gives this shell the /var/lib and the systemd of its machine. "ip netns exec" has given it mounts of its own.
boot() {
    mkdir -p "$ROOT/var/lib" "$ROOT/bin" /run/systemd/system
    mount --bind "$ROOT/var/lib" /var/lib
    ln -sf "$SOURCE/tests/guide/systemctl.sh" "$ROOT/bin/systemctl"
    export SOURCE PATH="$ROOT/bin:$PATH"
}

apt() {
    mkdir -p "$ROOT/etc/hexad" "$ROOT/var/lib/hexad" "$ROOT/var/log/hexad"
    hexad sample-config | sed -e "s|^dir .*|dir $ROOT/var/lib/hexad|" -e "s|^logfile .*|logfile $ROOT/var/log/hexad/hexad.log|" \
        >"$ROOT/etc/hexad/hexad.conf"
    systemctl restart hexad
    hexad cli --wait 60 ping >/dev/null
}

# The arguments after the name of the image replace those in the file image-arguments.
podman() {
    test "$1" = run || return 0
    until [ "${1%:redis}" = hexad ]; do shift; done
    if [ $# -gt 1 ]; then "$@"; else sed 's/^redis-//' image-arguments | xargs hexad & fi
}

# The tool is the program under test, which is in the PATH already.
dotnet() { test "$1 $2" = "tool install"; }
