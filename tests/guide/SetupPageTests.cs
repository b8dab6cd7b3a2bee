using Xunit;

namespace Hexad.Guide;

/// <summary>Plays docs/start/setup.md.</summary>
public sealed class SetupPageTests : MachinesScene
{
    [Fact]
    [Trait("length", "long")]
    public void Three_commands_make_a_cluster_and_three_more_its_standby() => Run(
    [
        .. Commands(Read(SetupPage)), .. Commands(Section("docs/operations/upgrades.md", "Upgrade machines")),
        "hexad cli acl setuser shop on '>shop-password' '~*' +@all",
        .. Commands(Section("docs/operations/second-region.md", "Setting it up")),
        """
        HEXAD_DIR=x hexad cli --user shop --pass shop-password get bob     # prints 0
        cp a/secrets/node-password before
        hexad rotate secrets --dir y
        cmp a/secrets/node-password z/secrets/node-password
        test "$(cat before)" != "$(cat a/secrets/node-password)"
        hexad service stop --dir x
        HEXAD_DIR=y hexad cli --wait 60 set bob followed
        hexad cli --wait 90 --wait-for followed get bob
        """,
    ]);
}
