using Xunit;

namespace Hexad.Guide;

/// <summary>Follows the page about a second region, and the hints of <c>hexad up --standby</c>.</summary>
public sealed class SecondRegionPageTests : PageScene
{
    [Fact]
    public void The_old_side_becomes_the_standby_after_it_has_listed_what_was_lost() =>
        Run(Commands(Section("docs/by-hand/operations.md", "A second region")));

    [Theory, Trait("length", "long")]
    [InlineData("--key-groups --databases 2")]
    [InlineData("--single-shard")]
    public void A_local_cluster_switches_to_its_standby_and_back_also_after_a_restart(string options) => Run($$"""
        hexad up --standby --detach {{options}} > printed
        hint() { sed -n "s/^$1: *//p" printed | grep .; }
        $(hint 'Write a key') # prints OK
        $(hint 'Its lag')
        echo yes | $(hint 'Switch to it')
        $(hint 'The standby') append hello '!' # prints 6
        hexad down
        hexad up --standby --detach
        echo yes | $(hint 'Switch back')
        $(hint 'Read the key') # prints world!
        hexad down
        if $(hint 'The standby') ping; then exit 1; fi
        """);
}
