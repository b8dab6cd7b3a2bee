using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Real servers differ in how they refuse PSYNC, and in how they list their users.</summary>
public sealed class RestrictedSourceTests : PageScene
{
    [Theory, Trait("length", "long")]
    [InlineData("redis-6.2")]
    [InlineData("valkey-9.1")]
    public void The_report_finds_out_without_a_snapshot_whether_a_user_may_follow(string version)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        Run($$"""
            '{{OtherVersions.Programs(version)}}/redis-server' --port 6400 --daemonize yes
            hexad up --durable --detach
            hexad cli -p 6400 --wait 60 acl setuser shop on '>secret' '~*' +@all -psync
            import() { hexad cli --cluster import 127.1.0.1:6379 --cluster-from "$@"; }
            import redis://127.0.0.1:6400 --cluster-follow --cluster-dry-run | grep 'lacks the user shop'
            import redis://shop:secret@127.0.0.1:6400 --cluster-follow --cluster-dry-run > refusal || true
            grep 'may not run PSYNC' refusal
            hexad cli -p 6400 info stats | grep 'sync_full:0'
            import redis://shop:secret@127.0.0.1:6400 --cluster-copy --cluster-with-settings
            hexad cli -h 127.1.0.1 auth shop secret     # prints OK
            hexad down
            """);
    }
}
