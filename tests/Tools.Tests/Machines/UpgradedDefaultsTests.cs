using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.SimulatedRegionTests;

namespace Hexad.Tools.Tests;

/// <summary>A cluster has the shared options and entries that the former <c>init</c> has stored, and its first machine restarts.</summary>
[Trait("length", "long")]
public sealed class UpgradedDefaultsTests
{
    private const string OfInit = "redelivery-lists all maxmemory-clients 0";

    [Theory]
    [InlineData("--single-shard")]
    [InlineData("--nodes 2", Traits = ["stage", "soak"])]
    public void The_lists_with_workers_keep_their_protection_in_both_regions(string shape) => Play(machines =>
    {
        FormPair(machines, shape);
        Upgrade(machines, 4, OfInit);
        Upgrade(machines, 1, OfInit);
        machines.Type(2, "status --wait 60");
        Assert.Equal($"{JobLists.Known},mail,sms?3", OptionOn(machines, 3, JobLists.Option));
        Ambient.Sleep(3000);
        Assert.Equal($"{JobLists.Known},mail,sms?3", OptionOn(machines, 6, JobLists.Option));
        Assert.All((int[])[3, 6], number => Assert.EndsWith("%", OptionOn(machines, number, "maxmemory-clients")));
        Assert.Equal("yes", OptionOn(machines, 3, "primary-port-close-when-isolated"));

        Assert.Contains("had workers to redelivery-lists: mail, sms?3.", machines.Type(2, "status"));
        Follow(machines, FindingCode.ListsAdded);
        machines.Begin(2, "cli blpop video 0");
        Ambient.Sleep(1000);
        Follow(machines, FindingCode.ListsNotRedelivered);
        Assert.Equal($"{JobLists.Known},mail,sms?3,video", OptionOn(machines, 3, JobLists.Option));
        Assert.DoesNotContain("Workers wait", machines.Type(2, "status"));

        machines.Type(1, $"cli -e config set {OfInit}");
        foreach (int number in (int[])[1, 2, 3]) machines.Type(number, "service restart");
        AssertStay(machines, "all", "0");
    });

    [Theory]
    [InlineData("redelivery-lists jobs maxmemory-clients 1000000000", false, "jobs", "1000000000")]
    [InlineData(OfInit, true, "all", "0")]
    public void The_values_of_the_operator_stay(string options, bool isOfCreate, string lists, string limit) => Play(machines =>
    {
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        if (isOfCreate) machines.Type(1, "cli -e -p 6380 cluster facts amend set manager:created yes");
        Upgrade(machines, 1, options);
        AssertStay(machines, lists, limit);
    });

    // Two queues have workers meanwhile, and a third list carries one reply.
    private static void Upgrade(SimulatedMachines machines, int first, string options)
    {
        machines.Type(first, $"cli -e config set {options}");
        machines.Type(first, "cli -e -p 6380 cluster facts amend del manager-defaults");
        var restart = machines.Begin(first, "service restart");
        for (int i = 0; i < 16 && first == 1; i++, Ambient.Sleep(500))
        {
            machines.Begin(2, "cli blpop mail sms,3 queue:a 0.1");
            machines.Begin(2, $"cli blpop reply:{i} 0.1");
        }

        AssertExit(0, restart);
    }

    private static void AssertStay(SimulatedMachines machines, string lists, string limit)
    {
        Ambient.Sleep(20_000);
        machines.Type(2, "status --wait 60");
        Assert.Equal((lists, limit), (OptionOn(machines, 2, JobLists.Option), OptionOn(machines, 2, "maxmemory-clients")));
    }

    private static void Follow(SimulatedMachines machines, FindingCode code)
    {
        PrintedFinding note = Assert.Single(PrintedFinding.AllIn(machines.Type(2, "status --json")), found => found.Code == code);
        Assert.Equal("OK", machines.Type(2, string.Join(' ', note.Commands.Single().Fill(static _ => null)!)));
    }

    private static string OptionOn(SimulatedMachines machines, int number, string name) =>
        machines.Type(number, $"cli -p 6380 config get {name}").Split('\n')[^1];
}
