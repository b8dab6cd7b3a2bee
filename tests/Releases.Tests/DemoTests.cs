using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

[Trait("length", "long")]
public sealed class DemoTests
{
    [Fact]
    public void The_demo_runs_beside_the_server_of_the_package_which_keeps_its_port()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require("server data --bind 127.0.0.1 && hexad cli --wait 60 set alice 1");

        Assert.Contains("from 7379 on", terminal.Require("hexad up --durable --key-groups --detach"));
        terminal.Require("hexad cli -e -h 127.1.0.1 mset alice 100 bob 0 && hexad down && hexad up --detach");

        Assert.Equal("100\n1", terminal.Require("hexad cli -h 127.1.0.1 get alice && hexad cli get alice"));
    }
}
