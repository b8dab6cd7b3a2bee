# shellcheck shell=sh disable=SC2154
# Lets a release write the directory "containers" of its recording, which stored-containers.txt opens.
# Its secrets belong to this cluster alone.
mkdir secrets
for name in password join-key web-password; do openssl rand -hex 20 >secrets/$name; done
three_containers 127.0.0
eventually hexad status
hexad cli -e mset alice 100 bob 0 carol 7
hexad cli -e -n 9 set elsewhere value
hexad cli -e rpush bull:mail:wait one two
hexad cli -e hset session name alice
hexad cli -e expireat session 7258118400
pack_machines containers secrets
