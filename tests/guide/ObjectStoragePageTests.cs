using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Backups in a real SeaweedFS, which runs in the page's own network namespace.</summary>
public sealed class ObjectStoragePageTests : PageScene
{
    /// <summary>The commands that start the server with the bucket "backups", and export the first of its two logins.</summary>
    internal static string StartBucket()
    {
        string weed = SourceTree.PathTo(".servers/seaweedfs/bin/weed");
        Assert.SkipUnless(File.Exists(weed), "There is no SeaweedFS here (run scripts/prepare test, with micromamba)");
        // SeaweedFS names its sockets in /tmp by its ports, so these must be unique even in a namespace.
        int port = FreePorts.Take(4);
        // Machines store the caller's settings. With a system's bundle of authorities, that adds half to the CPU time of a page.
        return $$"""
            unset $(env | grep -oE '^AWS_\w+')
            export AWS_ACCESS_KEY_ID=made-up AWS_SECRET_ACCESS_KEY=made-up-secret AWS_ENDPOINT_URL=http://127.0.0.1:{{port}}
            echo '{"identities": [{"name": "test", "actions": ["Admin"], "credentials": [
                {"accessKey": "made-up", "secretKey": "made-up-secret"}, {"accessKey": "second", "secretKey": "second-secret"}]}]}' > logins
            '{{SourceTree.PathTo("tests/tools/start-bucket")}}' {{port}} -s3.config logins
            """;
    }

    [Fact]
    public void The_bucket_and_the_key_are_enough_to_restore()
    {
        string[] page = Commands(Section("docs/by-hand/recovery.md", "In object storage"));
        Run(StartBucket(), page[0], "rm -r history", page[1], """
            refused() { text=$1; shift; if hexad trib "$@" > said 2>&1; then exit 1; fi; cat said; grep -q -e "$text" said; }
            openssl rand -hex 32 > wrong.key
            refused 'not in the key file' backup-check s3://backups/shop --key-file wrong.key
            refused '--no-encryption' backup-check s3://backups/shop
            refused 'no backup' backup-check s3://backups/other --key-file backup.key
            refused '--upload' backup 127.0.0.1:6379 s3://backups/shop
            (export AWS_ACCESS_KEY_ID= AWS_PROFILE=none; refused 'no credentials' backup-check s3://backups/shop --no-encryption)
            (export AWS_SECRET_ACCESS_KEY=wrong
                refused 'Signature' backup 127.0.0.1:6379 once --upload s3://backups/shop --key-file backup.key)

            hexad cli -c set second planted-value
            hexad trib backup 127.0.0.1:6379 once --upload s3://backups/shop --key-file backup.key
            test -z "$(grep -rl planted-value weed)"
            hexad cli -c del second
            refused 'several backups' restore 127.0.0.1:6379 s3://backups/shop --key-file backup.key --only-missing
            hexad trib restore 127.0.0.1:6379 "$(awk '/ 2 keys/ { print $1 }' said)" --key-file backup.key --only-missing --yes
            hexad cli -c get second # prints planted-value

            sleep 3
            hexad trib backup 127.0.0.1:6379 once --upload s3://backups/shop --key-file backup.key --max-age 1s
            refused 'in its last snapshot' backup-check s3://backups/shop --key-file backup.key
            grep -c ' 2 keys' said # prints 1
            """);
    }
}
