using System;
using System.Linq;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Life;

/// <summary>Calls that come near a limit because their keys are in several slots.</summary>
internal static class GrowingCalls
{
    private const string FindKeys = "for i = 1, 5 do redis.call('SET', ARGV[1] .. i, i) redis.call('DEL', ARGV[1] .. i) end return 1";

    /// <summary>The operator types the command of <c>status</c>, after which that no longer names the call.</summary>
    public static void GroupAsAdvised(ManagedLife life)
    {
        (Region region, string prefix) = (life.Source, $"due{life.Episode.Number}:");
        Server server = region.Any;
        PrintedCommand? advised = null;
        if (region.IsSingleShard)
        {
            ClusterLife.Require(CallAndLook() is null, Rule.NoDeadEnd, "status advises a key group for a single shard");
            return;
        }

        // A node that restarts forgets the call.
        ManagedLife.AwaitRepair(() => (advised = CallAndLook()) is null ? $"status advises no group for {prefix}" : null);
        string[] groups = Array.FindAll(advised!.Arguments, static argument => argument.Contains('='));
        using IDisposable allowance = life.Outages.Allow(Impact.Outage, region);
        life.Operator.Achieve(() => server, () => string.Join(' ', advised.Fill(static _ => null)!));
        life.Episode.AwaitFaults();
        ClusterLife.Require(CallAndLook() is null, Rule.NoDeadEnd, $"after its remedy, status still advises a group for {prefix}");
        // The application's own keys return to all shards.
        foreach (string name in groups.Select(static group => group.Split('=')[0]))
        {
            life.Operator.Achieve(() => region.Any,
                () => $"key-groups remove {name} --move-keys",
                isDone: () => IsRemoved(life, name));
        }

        PrintedCommand? CallAndLook()
        {
            life.Insist(region.Balancer, "EVAL", FindKeys, "2", $"{prefix}a", $"{prefix}b", prefix);
            return PrintedFinding.AllIn(life.Operator.Type(server, "status --json").Output)
                .Where(static found => found.Code == FindingCode.KeysApart).SelectMany(static found => found.Commands)
                .FirstOrDefault(command => command.Text.Contains(prefix));
        }
    }

    private static bool IsRemoved(ManagedLife life, string name)
    {
        var info = new InfoFields(life.Insist(life.Source.Balancer, "INFO", "cluster").Text);
        return info["cluster_key_groups_move"] is null && KeyGroupsField.Read(info["cluster_key_groups"]).Find(name) is null;
    }
}
