using System.Collections.Generic;
using Hexad.Backup;
using Hexad.Durability;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A restore of users into a cluster with new passwords.</summary>
public sealed class RestoredUsersTests
{
    [Theory]
    [InlineData("on sanitize-payload #old +psync", "on #new +@all", "on sanitize-payload #old #new +psync")]
    [InlineData(null, "on #new +psync", "on #new +psync")]
    [InlineData("off #old +@all", "on #new +psync", "on #new +psync")]
    [InlineData("on #old +psync", "on #old +@all", "on #old +psync")]
    [InlineData("on nopass +psync", "on #new +psync", "on nopass +psync")]
    [InlineData("off -@all", "on nopass +@all", "off -@all")]
    [InlineData("on #old +psync", "off #new +psync", "on #old +psync")]
    public void Only_a_needed_user_keeps_its_password(string? saved, string present, string expected)
    {
        var backup = SharedDocument.Empty.With(new Dictionary<string, string?> { ["user:node"] = saved, ["user:shop"] = "on #good +get" });
        var restored = RestoredUsers.Of(backup.Encode(), [$"user node {present}", "user shop on #revoked +get"], ["node"], []);
        SharedDocument result = SharedDocument.Decode(restored.Settings)!;
        Assert.Equal(expected, result["user:node"]);
        Assert.Equal(expected == saved ? 0 : 1, restored.Kept.Count);
        Assert.Equal("on #good +get", result["user:shop"]);
        Assert.Equal(["shop"], restored.LockedOut);
    }

    [Theory]
    [InlineData("on sanitize-payload #old +get", "on sanitize-payload #new #next +get", 0)]
    [InlineData("on nopass sanitize-payload +get", "on sanitize-payload #new #next +get", 0)]
    [InlineData("off #old +get", "off #new #next +get", 1)]
    public void A_user_of_the_machines_gets_only_its_rights_back(string saved, string expected, int lockedOutCount)
    {
        var backup = SharedDocument.Empty.With(new Dictionary<string, string?> { ["user:default"] = saved });
        var restored = RestoredUsers.Of(backup.Encode(), ["user default on #new #next +@all"], [], ["default"]);
        Assert.Equal(expected, SharedDocument.Decode(restored.Settings)!["user:default"]);
        Assert.Equal((0, lockedOutCount), (restored.Kept.Count, restored.LockedOut.Count));
    }
}
