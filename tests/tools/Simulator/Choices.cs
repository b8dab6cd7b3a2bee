using System;
using System.Linq;
using System.Text.Json;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Simulator.Load;
using Hexad.Simulator.Scale;
using Hexad.Simulator.Schedules;
using Hexad.Traffic.Comparing;

namespace Hexad.Simulator;

/// <summary>What the command line asks for.</summary>
public sealed class Choices
{
    private const int SchedulesToFindBug = 200;

    public Choices(params string[] arguments)
    {
        for (int i = 0; i < arguments.Length; i++)
        {
            switch (arguments[i])
            {
                case "run": break;
                case "host": RunsRealHost = true; break;
                case "scenario": ScenarioName = Next(arguments, ref i); break;
                case "find-bug": (Bug, SeeksBug, Schedules) = (BugNamed(Next(arguments, ref i)), true, SchedulesToFindBug); break;
                case "scale": ScaleNodes = Number<int>(Next(arguments, ref i)); break;
                case "traffic": TrafficShards = Array.ConvertAll(Next(arguments, ref i).Split(','), Number<int>); break;
                case "--bug": Bug = BugNamed(Next(arguments, ref i)); break;
                case "--seed": Seed = Number<ulong>(Next(arguments, ref i)); break;
                case "--schedules": Schedules = Number<int>(Next(arguments, ref i)); break;
                case "--minutes": (Minutes, Schedules) = (Number<int>(Next(arguments, ref i)), int.MaxValue); break;
                case "--jobs": Jobs = Number<int>(Next(arguments, ref i)); break;
                case "--report": ReportEvery = Number<int>(Next(arguments, ref i)); break;
                case "--variant": Variant = Number<int>(Next(arguments, ref i)); break;
                case "--faults": Faults = Numbers(Next(arguments, ref i)); break;
                case "--load": Loads = LoadsNamed(Next(arguments, ref i)); break;
                case "--under": Under = ConditionsNamed(Next(arguments, ref i)); break;
                case "--durable": IsDurable = true; break;
                case "--commit": Quorum = QuorumNamed(Next(arguments, ref i)); break;
                case "--standby": HasStandby = true; break;
                case "--without": DisabledRule = RuleNamed(Next(arguments, ref i)); break;
                case "--no-shrink": Shrinks = false; break;
                case "--verbose": Verbose = true; break;
                case "--log": Log = true; break;
                case "--key": Key = Next(arguments, ref i); break;
                case "--twice": Twice = true; break;
                default: throw new FormatException($"the simulator knows no \"{arguments[i]}\"");
            }
        }

        if (HasStandby && (Loads is not null || Bug != InjectedBug.None)) throw new FormatException("--standby takes no load and no bug");
        if (ScaleNodes is < LargeCluster.FewestNodes or > LargeCluster.MostNodes)
            throw new FormatException($"scale takes {LargeCluster.FewestNodes} to {LargeCluster.MostNodes} nodes");
        if (TrafficShards.AsSpan().ContainsAnyExceptInRange(PortTraffic.FewestShards, PortTraffic.MostShards))
            throw new FormatException($"traffic takes {PortTraffic.FewestShards} to {PortTraffic.MostShards} shards");
        if (ScenarioName is not null && Scenarios.Find(ScenarioName) is null)
            throw new FormatException($"there is no scenario \"{ScenarioName}\"; there are: " +
                string.Join(", ", [.. Scenarios.Regressions.Keys, .. Scenarios.OfStandbys.Keys, .. Scenarios.OfBugs.Keys.Select(NameOf)]));
    }

    public ulong Seed { get; } = 1;

    public int Schedules { get; } = 1;

    /// <summary>For how long schedules begin.</summary>
    public int Minutes { get; } = int.MaxValue;

    public int Jobs { get; } = 1;

    /// <summary>After how many schedules the counts so far are shown; 0: only in the end.</summary>
    public int ReportEvery { get; }

    /// <summary>Whether the schedules are those of the real host.</summary>
    public bool RunsRealHost { get; }

    /// <summary>The named scenario to play; null to draw them.</summary>
    public string? ScenarioName { get; }

    /// <summary>The size of the <see cref="LargeCluster"/> to show; null to play scenarios.</summary>
    public int? ScaleNodes { get; }

    /// <summary>The numbers of shards for <see cref="PortTraffic"/>, or null.</summary>
    public int[]? TrafficShards { get; }

    /// <summary>The numbers of the faults to keep; null for all.</summary>
    public int[]? Faults { get; }

    /// <summary>The side loads of every schedule; null to leave them to the scenario.</summary>
    public string[]? Loads { get; }

    /// <summary>The conditions of every schedule; null to leave them to the scenario.</summary>
    public Conditions? Under { get; }

    /// <summary>The quorum of every durable cluster; null to leave it to the scenario.</summary>
    public CommitQuorum? Quorum { get; }

    public int Variant { get; }

    public InjectedBug Bug { get; }

    public StandbyRule DisabledRule { get; }

    /// <summary>Whether the first violation is the aim, and ends the run.</summary>
    public bool SeeksBug { get; }

    /// <summary>Whether only durable clusters are drawn.</summary>
    public bool IsDurable { get => field || Bug >= InjectedBug.ReplyBeforeConfirmation; }

    /// <summary>Whether two clusters are drawn, of which one is the standby of the other.</summary>
    public bool HasStandby { get; }

    /// <summary>Whether the scenarios can reach all that is counted for one cluster, or for a durable one.</summary>
    public bool DrawsEverything => ScenarioName is null && Loads is null && Under is null && Quorum is null && !HasStandby;

    public bool Shrinks { get; } = true;

    public bool Verbose { get; }

    public bool Log { get; }

    /// <summary>The key whose places the log shows, or null.</summary>
    public string? Key { get; }

    public bool Twice { get; }

    public static string NameOf(InjectedBug bug) => JsonNamingPolicy.KebabCaseLower.ConvertName(bug.ToString());

    /// <summary>The scenario that is asked for, with a seed.</summary>
    public Scenario ScenarioOf(ulong seed)
    {
        bool isDrawn = ScenarioName is null && Bug == InjectedBug.None && DisabledRule == StandbyRule.None;
        CommitQuorum quorum = Quorum ?? (isDrawn ? Scenario.QuorumOf(seed) : CommitQuorum.All);
        Scenario whole = ScenarioName is not null ? (Scenarios.Find(ScenarioName)! with { Seed = seed }).With(quorum)
            : HasStandby ? Regions.StandbyPlan.Draw(seed).With(quorum)
            : Bug != InjectedBug.None || (IsDurable && Loads is not null) ? Scenario.Draw(seed, IsDurable).With(quorum)
            : Scenario.Draw(seed, IsDurable || Scenario.IsDurable(seed)).With(quorum).WithDrawnLoads();
        if (Loads is not null) whole = whole.WithLoads(Loads);
        else if (ScenarioName is null && Bug >= InjectedBug.MessageBeforeCommit) whole = whole.WithLoads(Load.PortTransactions.Name);
        if (Under is { } conditions) whole = whole.Under(conditions);
        else if (ScenarioName is null && Bug == InjectedBug.None) whole = whole.WithDrawnConditions();
        return whole.With(Bug).Without(DisabledRule).Only(fault => Faults?.Contains(fault.Number) ?? true) with { Variant = Variant };
    }

    /// <summary>The arguments that play a scenario of this run again.</summary>
    public string ArgumentsOf(Scenario scenario) =>
        $"{(ScenarioName is null ? "run" : $"scenario {ScenarioName}")} --seed {scenario.Seed} --variant {scenario.Variant} --faults " +
        (scenario.Faults.Count == 0 ? "none" : string.Join(',', scenario.Faults.Select(static fault => fault.Number))) +
        (Bug == InjectedBug.None ? "" : $" --bug {NameOf(Bug)}") + (IsDurable ? " --durable" : "") +
        (HasStandby ? " --standby" : "") + (DisabledRule == StandbyRule.None ? "" : $" --without {DisabledRule}") +
        (Quorum is null ? "" : $" --commit {(Quorum == CommitQuorum.All ? "all" : "majority")}") +
        (Under is null ? "" : $" --under {$"{Under}".Replace(" ", "")}") +
        (Loads is null ? "" : $" --load {string.Join(',', Loads.DefaultIfEmpty("none"))}");

    private static string[] LoadsNamed(string text) => text == "none" ? [] : Array.ConvertAll(text.Split(','), static name =>
        SideLoads.All.ContainsKey(name) ? name
            : throw new FormatException($"there is no load \"{name}\"; there are: {string.Join(", ", SideLoads.All.Keys)}"));

    private static Conditions ConditionsNamed(string text) =>
        text.Split(',').Except(Enum.GetNames<Conditions>()).FirstOrDefault() is not { } name ? Enum.Parse<Conditions>(text)
            : throw new FormatException($"there is no condition \"{name}\"; there are: {string.Join(", ", Enum.GetNames<Conditions>())}");

    private static CommitQuorum QuorumNamed(string name) => name switch
    {
        "all" => CommitQuorum.All,
        "majority" => CommitQuorum.Majority,
        _ => throw new FormatException($"--commit takes all or majority, not \"{name}\""),
    };

    private static InjectedBug BugNamed(string name)
    {
        InjectedBug[] bugs = Enum.GetValues<InjectedBug>()[1..];
        return Array.Find(bugs, bug => NameOf(bug) == name) is var found and not InjectedBug.None ? found
            : throw new FormatException($"there is no bug \"{name}\"; there are: {string.Join(", ", bugs.Select(NameOf))}");
    }

    private static StandbyRule RuleNamed(string name) => Enum.GetNames<StandbyRule>().Contains(name) ? Enum.Parse<StandbyRule>(name)
        : throw new FormatException($"there is no rule \"{name}\"; there are: {string.Join(", ", Enum.GetNames<StandbyRule>()[1..])}");

    private static string Next(string[] arguments, ref int at) =>
        ++at < arguments.Length ? arguments[at] : throw new FormatException($"a value is missing after {arguments[at - 1]}");

    private static int[] Numbers(string text) => text == "none" ? [] : Array.ConvertAll(text.Split(','), Number<int>);

    private static T Number<T>(string text) where T : IParsable<T> =>
        !text.StartsWith('-') && T.TryParse(text, null, out T? value) ? value : throw new FormatException($"\"{text}\" is no number");
}
