using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>Types commands of <c>hexad</c> on the servers, and then what <c>hexad status</c> prints.</summary>
internal sealed partial class ManagedOperator(ManagedLife life)
{
    private const int Attempts = 6, CommandMs = 700_000, MendMs = 240_000, AdviceAfterMs = 30_000, LongestPauseMs = 8000, ToldLines = 40;
    private const string CopyOfKey = "/saved-backup.key";

    private readonly Dictionary<Server, Episode> _lastServiceCommands = [];

    /// <summary>Whether the operator has stopped or started the service of a server in this episode.</summary>
    public bool HandlesServiceOf(Server server) => _lastServiceCommands.GetValueOrDefault(server) == life.Episode;

    /// <summary>Begins a command, as soon as the operator can log in. Each of its questions gets a yes.</summary>
    public VirtualTool Begin(Server server, string[] arguments)
    {
        ClusterLife.Eventually(Rule.NoDeadEnd, CommandMs, () => server.IsUp ? null : $"{server} stays down");
        life.Tell($"{server}$ hexad {string.Join(' ', arguments)}");
        if (arguments is ["service", ..]) _lastServiceCommands[server] = life.Episode;
        return life.Simulator.StartHexad(server.Hardware, arguments, new MemoryStream(Encoding.UTF8.GetBytes("yes\nyes\nyes\n")));
    }

    public Result Await(VirtualTool tool, int? killAfterMs = null)
    {
        bool hasEnded = tool.WaitForExit(killAfterMs ?? CommandMs);
        tool.Kill();
        var result = new Result(tool.Arguments, tool.ExitCode!.Value, tool.Output);
        string end = string.Join('\n', PrintedFinding.ProseOf(result.Output).Split('\n').TakeLast(ToldLines));
        life.Tell($"{(hasEnded ? $"exit code {result.ExitCode}" : "killed")}\n{end}");
        ClusterLife.Require(hasEnded || killAfterMs is not null, Rule.NoDeadEnd, $"{tool.Arguments[0]} does not end\n{end}");
        if (hasEnded) return result;
        life.Count(ManagedEvent.CommandKilled);
        life.Source.IsDisturbed = true;
        return result;
    }

    public Result Type(Server server, string command, int? killAfterMs = null) => Await(Begin(server, Advice.Split(command)), killAfterMs);

    public Result Achieve(Region region, string command) => Achieve(() => region.Any, () => command);

    /// <summary>
    /// Runs a command until it succeeds, or until <paramref name="isDone"/> says that the cluster has finished its work. The first run may
    /// be killed, and fail only with a cause. After the second, the operator waits for the end of the faults.
    /// </summary>
    public Result Achieve(Func<Server> where, Func<string> command, Func<bool>? isDone = null)
    {
        Result result = Type(where(), command(), life.Dice.OneIn(4) ? life.Dice.Between(5, 2000) : null);
        bool hasCause = life.Episode.HasFaults || life.Regions.Any(static region => region.IsDisturbed);
        ClusterLife.Require(result.IsOk || hasCause, Rule.NoDeadEnd, $"{result.Arguments[0]} fails without a fault: {LastLine(result)}");
        for (int attempt = 1; !result.IsOk && isDone?.Invoke() != true; attempt++)
        {
            ClusterLife.Require(attempt <= Attempts, Rule.NoDeadEnd, $"{result.Arguments[0]} keeps failing: {LastLine(result)}");
            life.Count(ManagedEvent.CommandRepeated);
            if (attempt > 1) life.Episode.AwaitFaults();
            if (attempt > 1) Ambient.Sleep(500 << attempt);
            if (attempt > 3) Examine(where().Region, followsAdvice: true);
            string advised = AdvisedMachine().Match(result.Output).Groups[1].Value;
            result = Type(Array.Find(life.Members, server => server.Address == advised) ?? where(), command());
        }

        return result;
    }

    public string Token(Region region) => Achieve(region, "token").Output.Trim();

    public void Mend()
    {
        foreach (Region region in life.Regions) Mend(region);
    }

    /// <summary>Waits until <c>status</c> says OK. The operator types the remedies of findings that do not pass soon.</summary>
    public void Mend(Region region)
    {
        life.Episode.AwaitFaults();
        long startMs = Ambient.NowMs;
        if (life.Episode.HasFaults) Ambient.Sleep(1000);
        for (int pauseMs = 1000; ; pauseMs = Math.Min(pauseMs * 3 / 2, LongestPauseMs))
        {
            bool followsAdvice = Ambient.NowMs - startMs > AdviceAfterMs;
            if (Examine(region, followsAdvice) is not [var first, ..] problems) break;
            // The writers use the same keys before and after an accident, and nobody needs their old versions.
            if ((followsAdvice || problems.Length == 1) && Array.Exists(problems, static found => found.Code == FindingCode.Conflicts))
                Type(region.Any, "conflicts --delete --yes");
            // Such a machine "catches up when it runs". Only the status of its own region says how to start it.
            if (followsAdvice && first.Code == FindingCode.SecretsUnconfirmed)
                foreach (Region other in life.Regions.Except([region])) Examine(other, followsAdvice);
            ClusterLife.Require(Ambient.NowMs - startMs < MendMs, Rule.NoDeadEnd, $"status keeps finding {first.Code}: {first.Problem}");
            Ambient.Sleep(pauseMs);
        }

        region.IsDisturbed = false;
    }

    /// <summary>Runs <c>status</c> once, and returns what keeps it from saying OK.</summary>
    public PrintedFinding[] Examine(Region region, bool followsAdvice)
    {
        if (region.Members.Length == 0) return [];
        Server server = region.Any;
        Result status = Type(server, "status --json");
        PrintedFinding[] problems = Array.FindAll(PrintedFinding.AllIn(status.Output), static found => found.Severity > Severity.Note);
        ClusterLife.Require(status.IsOk == (problems.Length == 0), Rule.NoDeadEnd, $"status fails without a finding: {LastLine(status)}");
        if (status.IsOk) OkChecks.WriteAtRest(life, region, status.Output);
        if (problems is [{ Code: FindingCode.BackupKeyUnsaved } unsaved]) SaveKey(server, unsaved.Commands[0]);
        if (!followsAdvice) return problems;
        PrintedCommand[] commands = [.. problems.SelectMany(static found => found.Commands)];
        foreach (PrintedCommand command in commands.DistinctBy(static it => (it.Machine, it.Text)))
            Follow(region.Find(command.Machine) ?? server, command);
        return problems;
    }

    private static string LastLine(Result result) => string.Join(' ', result.Output.TrimEnd().Split('\n').TakeLast(2));

    private static bool Applies(Server server, PrintedCommand command) => command.Condition switch
    {
        // The operator waits by running status again.
        _ when command.Verb == "status" || !server.IsUp => false,
        Precondition.None or Precondition.Persists => true,
        Precondition.GoneForGood => server.Region.Find(command.Subject) is { Standing: Standing.Gone },
        _ => false,
    };

    private void Follow(Server server, PrintedCommand command)
    {
        if (!Applies(server, command) || command.Fill(ValueOf) is not { } arguments) return;
        if (Await(Begin(server, arguments)).IsOk) life.Count(ManagedEvent.RemedySucceeded);
    }

    // The next look at the status shows whether that has worked.
    private void SaveKey(Server server, PrintedCommand proof)
    {
        if (!server.IsUp || server.Hardware.Disk.Peek($"{Server.Root}/secrets/backup.key") is not { } key) return;
        server.Hardware.Disk.Place(CopyOfKey, key);
        Await(Begin(server, proof.Fill(static _ => CopyOfKey)!));
    }

    private string? ValueOf(Placeholder placeholder) => placeholder switch
    {
        Placeholder.SourceNode => $"{life.Source.Any.Nodes[0]}",
        Placeholder.SourceAddress => $"{life.Source.Any.ClientPort}",
        Placeholder.StandbyNode => life.Standby?.Any.Nodes[0].ToString(),
        _ => null,
    };

    // A refusal has only its text.
    [GeneratedRegex(@"run this command on ([\d.]+)\.")]
    private static partial Regex AdvisedMachine();
}
