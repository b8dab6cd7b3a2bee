# shellcheck shell=sh
# What the scripts in this directory share, besides calls/functions.sh.

# node PORT OPTION...: starts a server in a directory of that name, and waits until it replies.
node() {
    server "$1" --enable-debug-command yes --repl-diskless-sync-delay 0 --port "$@" && hexad cli -p "$1" --wait 60 ping
}

# three_shards OPTION...: a cluster on the ports 7001 to 7003, whose primary ports are 7101 to 7103.
three_shards() {
    for port in 7001 7002 7003; do
        node $port --cluster-enabled yes --cluster-databases 16 --primary-port $((port + 100)) "$@" || return 1
    done
    hexad cli --cluster create 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 --cluster-yes &&
        hexad cli --wait 60 --cluster check 127.0.0.1:7001 && hexad cli -e -p 7101 --wait 60 mget a b c
}

# replies 'CALL; CALL...' CLI-FLAG...: the replies to calls on one connection. Of an error, only the code must stay.
replies() {
    calls=$1
    shift
    printf '%s\n' "$calls" | tr ';' '\n' | hexad cli --no-raw "$@" | sed -E -e 's/(\(error\) [A-Z]+).*/\1/' -e '/^\([0-9.]+s\)$/d'
}

# exit_code COMMAND...: for a call whose exit code differs between releases.
exit_code() {
    "$@" >&2
    echo "exit $?"
}

# findings PATTERN: those findings of "hexad status" whose codes match, with their severities and subjects.
findings() { hexad status --json | grep -oE "\"code\":\"($1)\",\"severity\":[^,]*,\"subject\":[^,]*" | sort; }

# long_list KEY COUNT: the calls that fill a list with elements of 100 bytes, which compress poorly and are always the same.
long_list() {
    awk -v key="$1" -v count="$2" 'BEGIN { srand(1); for (i = 0; i < count; i++) {
        printf "%s ", i % 500 ? "" : "\r\nrpush " key
        for (j = 0; j < 20; j++) printf "%05x", rand() * 1048575
    } print "\r" }'
}

# untidy LABEL CLI-FLAG...: fills three databases with keys of each type, and with large, expiring and oddly named ones.
untidy() {
    label=$1
    shift
    for database in 0 1 9; do
        echo "select $database"
        long_list "long:$label" $((database ? 500 : 5000))
        cat <<END
mset shared $label-$database only:$label 1 "" empty "with space" 2 "\xff\x00{" 3 {}tag 4 number 9223372036854775807
set expiring $label exat 7258118400
setrange sparse 300000 $label
rpush jobs $label
hset hash label $label count 1
hexpireat hash 7258118400 fields 1 label
sadd set 1 2 $label
zadd scores -inf low 1.5 $label
pfadd visitors $label
xadd stream:$label 1-1 label $label
xgroup create stream:$label workers 0
xreadgroup group workers gone streams stream:$label >
json.set document . '{"label":"$label","list":[1,2.5,null]}'
bf.add seen $label
ts.add series:$label 1000 1.5
END
    done | hexad cli "$@" --pipe
}

# data CLI-FLAG...: a line for each key, with its database, its type, the digest of its value, and its expiration time. A copy moves
# that time a little, so its last three digits are left out. A digest omits consumer groups, so each stream has a line for those.
data() {
    for database in 0 1 9; do
        hexad cli -e --no-raw -n $database "$@" keys '*' >listed || return 1
        sed -n 's/^ *[0-9]*) //p' listed | sort >keys
        sed 's/.*/type &\ndebug digest-value &\nexpiretime &/' keys | hexad cli -n $database "$@" | paste -d ' ' - - - >values
        ! grep -vE '^\S+ [0-9a-f]{40} -?[0-9]+$' values >&2 || return 1
        paste -d ' ' keys values | sed -E -e "s/^/$database /" -e 's/[0-9]{3}$//'
        paste keys values | sed -n 's/\tstream .*//p' | while read -r key; do
            groups=$(printf 'xinfo groups %s\n' "$key" | hexad cli -n $database "$@" | paste -s -d ' ')
            printf '%s\n' "$database $key groups: $groups"
        done
    done >data.txt && cat data.txt
}
