# shellcheck shell=sh disable=SC2154 # Terminal.cs sets bucket_starter and bucket_port, and CallScript.cs sets recorded.
# What the scripts in this directory share. The recordings of all releases call these functions, so their output must keep its form.

# server DIRECTORY OPTION...: starts a server in the background.
server() {
    mkdir -p "$1"
    hexad server --dir "$@" >/dev/null &
}

# three_machines OPTION...: sets up the machines a, b and c, and lets the tools use the first.
# They have several shards with two copies, unless an option decides the shape.
three_machines() {
    case " $* " in
    *" --single-shard "* | *" --from-backup "*) three_created "$@" ;;
    *) three_created --sharded --replicas 1 "$@" ;;
    esac
}

# three_created OPTION...: the same with all defaults of "hexad create".
three_created() { three_of create "$@"; }

three_of() {
    hexad "$@" --dir a --address 127.0.0.1 &&
        hexad join "$(hexad token --dir a)" --dir b --address 127.0.0.2 &&
        hexad join "$(hexad token --dir a)" --dir c --address 127.0.0.3 &&
        export HEXAD_DIR="$PWD/a"
}

# three_containers NETWORK: runs containers with the volumes a, b and c at NETWORK.1 to NETWORK.3, and lets the tools use the first.
three_containers() {
    printf '%s\n' "$1.1 hexad-a" "$1.2 hexad-b" "$1.3 hexad-c" >hosts && mount --bind hosts /etc/hosts || return 1
    while read -r address name; do
        hexad run --name "$name" --address "$address" --dir "${name#hexad-}" --peers hexad-a,hexad-b,hexad-c --secrets secrets \
            --node-memory 64mb --user web --stop-delay 0 </dev/null &
    done <hosts
    export HEXAD_DIR="$PWD/a"
}

# eventually COMMAND...: repeats a command until it succeeds, for up to two minutes.
eventually() {
    deadline=$(($(date +%s) + 120))
    until "$@"; do
        [ "$(date +%s)" -lt $deadline ] || return 1
        sleep 0.2
    done
}

# options CLI-FLAG...: the options of a node, except those that depend on the computer, or are no choice of an operator.
options() {
    hexad cli "$@" config get '*' | paste -d ' ' - - | grep -vE '^(maxmemory [1-9]|maxclients |io-threads |cluster-scale-order |redis-version )' | sort
}

# settings DIRECTORY: a machine.conf, without the random name of the cluster and the share of this computer's memory.
settings() { sed -E 's/^(cluster|node-memory|standby-of) .+/\1 .../' "$1/machine.conf"; }

# probes HOST:PORT: the status and the text of each health route.
probes() {
    for route in live ready member primary; do
        echo "/health/$route $(curl -s -w '%{http_code}\n' "http://$1/health/$route" | tac | xargs)"
    done
}

# role CLI-FLAG...: the role as each command reports it that load balancers and clients use.
role() {
    hexad cli "$@" info | tr -d '\r' | grep -E '^(role|redis_mode|cluster_enabled):'
    echo "ROLE $(hexad cli "$@" role | head -n 1)"
    echo "HELLO $(hexad cli "$@" hello 2 | grep -A 1 -x role | tail -n 1)"
}

# nodes HOST:PORT: each combination of role and probes that a node of this cluster has. Which node has which may change.
nodes() {
    hexad cli -h "${1%:*}" -p "${1#*:}" cluster nodes | awk '{ sub(/@.*/, "", $2); sub(/:/, " ", $2)
        print $2, ($3 ~ /slave/ ? "replica" : NF > 8 ? "primary" : "spare") }' | while read -r host port kind; do
        metrics=$(hexad cli -h "$host" -p "$port" config get metrics-port | tail -n 1)
        { role -h "$host" -p "$port"; probes "$host:$metrics"; } | sed "s/^/$kind: /"
    done | sort -u
}

# modes PATH...: the modes of files. Names that differ only in numbers or ids share a line, so each change of a mode changes a line.
# Files that come and go are left out.
modes() {
    find "$@" -ignore_readdir_race -printf '%p %m\n' | grep -vE '/temp-|\.(new|tmp|spare|lock|index|life) ' |
        awk '{ gsub(/[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]+|[0-9]+/, "N", $1); print }' | sort -u |
        awk '{ all[$1] = all[$1] " " $2 } END { for (name in all) print name all[name] }' | sort
}

# start_bucket: starts an object store with the bucket "backups", and exports its login. $bucket is a URL for its objects.
start_bucket() {
    export AWS_ACCESS_KEY_ID=made-up AWS_SECRET_ACCESS_KEY=made-up-secret AWS_ENDPOINT_URL="http://127.0.0.1:$bucket_port"
    bucket=http://127.0.0.1:$((bucket_port + 1))/buckets/backups
    "$bucket_starter" "$bucket_port"
}

# days_after_recording DAYS: sets the date that later commands of this shell see. Certificates, tokens and backups expire, so
# stored files are opened at the date at which they were written.
days_after_recording() {
    unset LD_PRELOAD FAKETIME_SHARED
    # libfaketime names its shared memory after process ids, which other terminals have too.
    mount -t tmpfs tmpfs /dev/shm || return 1
    FAKETIME=$(printf %+d $(($(date -f "$recorded/date.txt" +%s) + $1 * 86400 - $(date +%s))))
    # shellcheck disable=SC2016 # The loader expands it.
    export FAKETIME FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1'
}

# fill_bucket: uploads the recorded objects, and goes back to their date.
fill_bucket() {
    find "$recorded/bucket/objects" -type f -printf '%P\n' | while read -r name; do
        eventually curl -sf -T "$recorded/bucket/objects/$name" "$bucket/$name" || exit 1
    done && days_after_recording 0
}

# pack_machines NAME PATH...: stops the machines a, b and c, and records them with further files.
pack_machines() {
    copy=$recorded/$1
    shift
    for machine in a b c; do hexad service stop --yes --dir $machine; done
    find a b c \( -name service.log -o -name node.log -o -type s \) -delete
    find a b c "$@" -printf '%m %p\n' | sort -k 2 >modes.txt
    mkdir "$copy"
    cp -R a b c "$@" modes.txt "$copy"
    date -u -Iseconds -d '1 second' >"$recorded/date.txt"
}

# unpack_machines [NAME]: copies recorded machines here, with the modes and the empty directories that git does not keep, and goes
# back to their date.
unpack_machines() {
    cp -R "$recorded/${1:-machines}/." . && while read -r mode name; do
        [ -e "$name" ] || mkdir "$name"
        chmod "$mode" "$name" || return 1
    done <modes.txt && days_after_recording 0
}

# contents: the keys that store-machines.sh writes.
contents() {
    echo "keys $(hexad cli dbsize)"
    for read in 'mget alice bob carol' 'lrange bull:mail:wait 0 -1' 'hgetall session' 'expiretime session' '-n 9 get elsewhere'; do
        # shellcheck disable=SC2086
        echo "$read: $(hexad cli $read | xargs)"
    done
}

# certificate NAME HOST: writes NAME.crt and NAME.key for a host name and 127.0.0.1, and NAME-ca.crt of their new authority.
certificate() {
    issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 300 "$@"; }
    issue -subj "/CN=$1" -keyout "$1-ca.key" -out "$1-ca.crt" &&
        issue -subj "/CN=$2" -keyout "$1.key" -out "$1.crt" -CA "$1-ca.crt" -CAkey "$1-ca.key" \
            -addext basicConstraints=CA:FALSE -addext "subjectAltName=DNS:$2,IP:127.0.0.1"
}
