# shellcheck shell=sh disable=SC2154
# Lets a release write the directory "single-shard" of its recording, which stored-single-shard.txt opens.
# Its secrets belong to this cluster alone.
server source --port 6400
hexad cli -e -p 6400 --wait 60 mset alice 100 bob 0 carol 7
hexad cli -e -p 6400 -n 9 set elsewhere value
three_machines --single-shard --node-memory 64mb
hexad status --wait 120
hexad import redis://127.0.0.1:6400
hexad import --cut-over
hexad cli -e rpush bull:mail:wait one two
hexad cli -e hset session name alice
hexad cli -e expireat session 7258118400
hexad clients --sentinel on
hexad scale --node-memory 96mb

# A certificate of another authority, for clients that ask for its name.
certificate public db.example
for machine in a b c; do hexad certificate --dir $machine --cert public.crt --key public.key --cacert public-ca.crt; done

# Neither rotation is finished.
cp a/secrets/password old-password
cp a/ca.crt old-ca.crt
hexad rotate password
hexad rotate authority
hexad status --wait 120

# The goal has a change of size, which the manager has yet to finish.
is_resizing() { grep -aq '^resize ' a/node-1/nodes.conf.facts; }
hexad scale --node-memory 128mb &
until is_resizing; do kill -0 $!; done
hexad manager pause 1d
kill $!
pack_machines single-shard old-password old-ca.crt public-ca.crt
is_resizing
