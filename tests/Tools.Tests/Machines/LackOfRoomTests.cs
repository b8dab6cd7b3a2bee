using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The verbs that move keys, and delete or evict none without an option.</summary>
[Trait("length", "long")]
public sealed class LackOfRoomTests
{
    [Fact]
    public void A_key_group_deletes_keys_only_with_its_option() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "cli -e mset cart:1 a cart:2 b mail:1 c mail:2 d");
        string refusal = Refuse(machines, "key-groups add cart=cart:", "--delete-keys", HasAll);
        Assert.Contains("cart=cart: -> slot", machines.Type(1, $"{Regex.Match(refusal, "key-groups .*--move-keys").Value} --yes"));
        HasAll();
        machines.Type(1, "key-groups add mail=mail: --delete-keys --yes");
        Assert.Equal("2", machines.Type(1, "cli dbsize"));

        void HasAll() => Assert.Equal("a\nb\nc\nd", machines.Type(1, "cli mget cart:1 cart:2 mail:1 mail:2"));
    });

    [Fact]
    public void Less_memory_evicts_keys_only_with_its_option() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create --cache --node-memory 64mb");
        Fill(machines, count: 36, bytes: 1_000_000);
        Evict(machines, "scale --node-memory 32mb");
    });

    [Fact, Trait("stage", "soak")]
    public void A_drain_evicts_keys_only_with_its_option() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create --sharded --replicas 1 --nodes 2 --cache");
        machines.Join(4);
        machines.Type(1, "status --wait 120");
        machines.Type(1, "cli -e config set maxmemory 16mb");
        Fill(machines, count: 300, bytes: 250_000);
        Evict(machines, "drain 10.1.0.4");
    });

    [Fact, Trait("stage", "soak")]
    public void A_key_group_evicts_keys_only_with_its_option() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create --sharded --replicas 1 --nodes 2 --cache");
        machines.Type(1, "cli -e config set maxmemory 16mb");
        Fill(machines, count: 80, bytes: 250_000);
        Evict(machines, "key-groups add all=key: --move-keys");
    });

    private static void Fill(SimulatedMachines machines, int count, int bytes)
    {
        foreach (int key in Enumerable.Range(0, count)) machines.Type(1, $"cli -e setrange key:{key} {bytes} x");
        Ambient.Sleep(5000);
    }

    private static void Evict(SimulatedMachines machines, string command)
    {
        int before = KeyCount();
        new LossTrial(machines, 1, command, LossCode.TargetEvicts, "--allow-eviction")
        {
            Asks = false,
            IsUnchanged = () => Assert.Equal(before, KeyCount()),
        }.RefuseAndFollow();
        Assert.InRange(KeyCount(), 1, before - 1);

        int KeyCount()
        {
            Ambient.Sleep(3000);
            return int.Parse(machines.Type(1, "cli -e dbsize"));
        }
    }

    // At a terminal that would accept, in a script, and with --yes. Returns the last refusal.
    private static string Refuse(SimulatedMachines machines, string command, string option, Action isUnchanged)
    {
        Check(AssertExit(1, LeavingTests.AtTerminal(machines, 1, "yes", command)));
        Check(machines.Type(1, command, exitCode: 1));
        return Check(machines.Type(1, $"{command} --yes", exitCode: 1));

        string Check(string refusal)
        {
            Assert.Contains(option, refusal);
            isUnchanged();
            return refusal;
        }
    }
}
