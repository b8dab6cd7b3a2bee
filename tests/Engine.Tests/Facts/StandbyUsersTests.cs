using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>What a source knows about the users of a standby that was set up by hand.</summary>
public sealed class StandbyUsersTests
{
    private const string Question = "CLUSTER READERS USERS", Nothing = "*0\r\n";

    private readonly TwoRegions _both = new TwoRegions(sourceShards: 2, shards: 1, change: Scenes.Configure).Follow();

    [Theory]
    [InlineData("DELUSER report")]
    [InlineData("SETUSER report off")]
    [InlineData("SETUSER report <one")]
    [InlineData("SETUSER report -get")]
    public void A_revocation_is_listed_until_the_standby_has_it_too(string change)
    {
        MakeCommonUser();
        Change(_both.Source, change);
        Assert.EndsWith("revoked\r\n$6\r\nreport\r\n", Surplus());
        Change(_both.Standby, change);
        Assert.Equal(Nothing, Surplus());
    }

    [Fact]
    public void It_is_listed_while_the_standby_is_down_and_ends_with_its_registration()
    {
        MakeCommonUser();
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        Change(_both.Source, "DELUSER report");
        Assert.Contains("revoked", Surplus());
        Assert.Equal(Ok, _both.Source.Ask(_both.Source[0], $"CLUSTER READERS REMOVE {Surplus().Split("\r\n")[3]}"));
        _both.Net.Run(2000);
        Assert.Empty(_both.Source[0].Node.Facts!.Document.Under("grants:"));
    }

    [Fact]
    public void A_user_that_was_made_on_one_side_is_no_revocation()
    {
        Change(_both.Source, "SETUSER writer on >one +set");
        Assert.Equal(Nothing, Surplus());
        Change(_both.Standby, "SETUSER reader on >one +get");
        Assert.EndsWith("own\r\n$6\r\nreader\r\n", Surplus());
    }

    private void MakeCommonUser()
    {
        Change(_both.Source, "SETUSER report on >one >two ~* +get +ping");
        Change(_both.Standby, "SETUSER report on >two >one ~* +ping +get");
        Assert.Equal(Nothing, Surplus());
    }

    private void Change(Region region, string change)
    {
        foreach (NetHost host in region.Hosts) Assert.DoesNotMatch("^-", region.Ask(host, $"ACL {change}"));
        _both.Net.Run(2000);
    }

    private string Surplus() => _both.Source.Ask(_both.Source[1], Question);
}
