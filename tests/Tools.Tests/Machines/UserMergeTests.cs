using System.Collections.Generic;
using Hexad.Control;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class UserMergeTests
{
    [Theory]
    [InlineData(null, "on #a +get", null, "on #a +get")]
    [InlineData("on #a +get", null, "on #a +get", null)]
    [InlineData("on #a +get", "off #b +set", "on #a +get", "off #b +set")]
    [InlineData("on #a +get", null, "on #a +set", null)]
    [InlineData("on #a +get", "on #b +get", "on #a +set", "on #b +set")]
    [InlineData("on #a +get", "off #a -@all", "on #a #c +get", "off #a #c -@all")]
    [InlineData("on nopass +get", "on #a +get", "on nopass +set", "on #a +set")]
    [InlineData("on #a +get", "off #b -@all", "on #b +get", "off #b -@all")]
    [InlineData("on +get", "off +get", "on +set", "off +set")]
    public void A_change_of_the_source_arrives(string? before, string? source, string? own, string? merged) =>
        Assert.Equal(User(merged), ListedUser.Merge(User(before), User(source), User(own)));

    [Theory]
    [InlineData(null, "on #a +get", "on #c +set", "on #c +set")]
    [InlineData("on #a +get", "on #a #b +get", "on #c +set", "on #c +set")]
    [InlineData("on #a +get", null, "on #a #c +get", "on #c +get")]
    [InlineData("on #a +get", "on #b +set", null, null)]
    [InlineData("on #a +get", "on #b +get", "off #a +get", "off #b +get")]
    [InlineData("on #a #b +get", "on #a #b #c +get", "on #b +get", "on #b #c +get")]
    [InlineData("on #a #b +get", "on nopass +get", "on #b +get", "on +get")]
    [InlineData("on #a +get", "on #a +@all", "on #a -@all", "on #a -@all")]
    [InlineData("on #a +get", "on #b #c +get", "on #c +get", "on #c +get")]
    public void What_the_standby_has_made_or_revoked_stays(string? before, string? source, string? own, string? merged) =>
        Assert.Equal(User(merged), ListedUser.Merge(User(before), User(source), User(own)));

    [Fact]
    public void Rules_do_not_repeat_what_may_have_been_revoked_meanwhile() =>
        Assert.Equal(["!a", "#c"], User("on #b #c +get")!.RulesFrom(User("on #a #b +get")));

    [Fact]
    public void A_user_of_an_interrupted_round_counts_as_the_sources_only_if_it_has_arrived()
    {
        ListedUser user = User("on #a +get")!;
        UserBaseline plan = UserBaseline.Parse(new UserBaseline("east", 1, []) { Pending = [user] }.Encode())!;
        Assert.Empty(plan.Settled([]).Users);
        Assert.Equal([user], plan.Settled(new Dictionary<string, ListedUser> { [user.Name] = user }).Users.Values);
    }

    private static ListedUser? User(string? rules) => rules is null ? null : ListedUser.Parse($"user report {rules}");
}
