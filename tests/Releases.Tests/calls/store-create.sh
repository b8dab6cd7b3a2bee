# shellcheck shell=sh disable=SC2154
# Lets a release write the directory "create" of its recording, which stored-create.txt opens. Its secrets belong to this cluster alone.
three_created --node-memory 64mb --backup history
hexad service stop --dir c
hexad service run --dir c &
service=$!
hexad status --wait 120
hexad cli -e mset alice 100 bob 0 carol 7 visits 41
hexad cli -e -n 9 set elsewhere value
hexad cli -e rpush bull:mail:wait one two
hexad cli -e rpush queue:mail old
hexad cli -e hset session name alice
hexad cli -e expireat session 7258118400
hexad add-user reader --role read-only >old-reader-password
hexad add-user reader --rotate >reader-password
hexad token --valid 7300d >token

# An operation leaves its record, and two conflicts.
hexad cli -e flushall
hexad cli -e set visits 1
hexad cli -e rpush queue:mail new
hexad restore --before-flush --merge --yes
hexad status --wait 120

# A machine crashes, so its append-only file keeps its zeros. It lacks the last write, which a majority commits.
node=$(hexad cli -h 127.0.0.3 -p 6380 info server | tr -d '\r' | sed -n 's/^process_id://p')
kill -KILL "$service" "$node"
[ "$(cat c/node-1/appendonlydir/*.incr.aof | tail -c 1 | od -An -tx1)" = ' 00' ]
hexad cli -e set last write
pack_machines create history token old-reader-password reader-password
