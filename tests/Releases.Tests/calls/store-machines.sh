# shellcheck shell=sh disable=SC2154
# Lets a release write the directories "machines" and "bucket" of its recording, which the scripts stored-*.txt open.
# Their secrets belong to this cluster alone.
start_bucket
three_machines --node-memory 64mb --host-name db.example --lost-after 15m
hexad cli -e --wait 60 mset alice 100 bob 0 carol 7
hexad cli -e -n 9 set elsewhere value
hexad cli -e acl setuser shop on '>shop-password' '~*' +@read
hexad cli -e config set slowlog-max-len 77
hexad key-groups add shop=cart:,order: --yes
hexad rotate secrets

# The bucket gets a snapshot, and after it changes and a user.
hexad backup s3://backups/shop --max-age 7300d
hexad cli -e rpush bull:mail:wait one two
hexad cli -e hset session name alice
hexad cli -e expireat session 7258118400
has_settings() { [ "$(grep -c 'The backup has the users and options' a/service.log)" -ge "$1" ]; }
eventually has_settings 1
hexad add-user web >web-password
eventually has_settings 2

# The backup uploads its last changes before it goes on in a directory.
hexad backup history --replace
hexad status --wait 120
hexad token --valid 7300d >token

for name in $(curl -sf --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "$AWS_ENDPOINT_URL/backups" |
    grep -o '<Key>[^<]*' | cut -c 6-); do
    curl -sf --create-dirs -o "$recorded/bucket/objects/$name" "$bucket/$name"
done
cp a/secrets/backup.key "$recorded/bucket/backup.key"

pack_machines machines history token web-password
