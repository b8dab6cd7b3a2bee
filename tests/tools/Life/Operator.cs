using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>How a command line has ended.</summary>
internal sealed record Result(string[] Arguments, int ExitCode, string Output)
{
    public bool IsOk => ExitCode == 0;

    public bool HasAsked => Output.Contains("(type 'yes'");

    /// <summary>The output from the first error on.</summary>
    public string Error => Output[Math.Max(0, Output.IndexOf("[ERR]"))..];
}

/// <summary>Types command lines, and then what they print. Commands are written without <c>hexad cli --cluster</c> and the login.</summary>
internal sealed class Operator(HandRunLife life)
{
    private const int Attempts = 5, CommandMs = 300_000, MendMs = 70_000, ToldLines = 40;

    private readonly Advice _advice = new(life);

    public string[] Login(string user) => [.. life.World.TlsOptions, "--user", user, "--pass", Settings.Password, "--no-auth-warning"];

    /// <summary>Runs a command once, and gives each of its questions this answer.</summary>
    public Result Type(string command, string answer = "yes", int? killAfterMs = null) =>
        Run([.. Login("operator"), "--cluster", .. Advice.Split(command)], answer, killAfterMs);

    /// <summary>The same, and once more if its refusal names an option to add.</summary>
    public Result TypeAndAmend(string command) => RunAndAmend([.. Login("operator"), "--cluster", .. Advice.Split(command)]);

    /// <summary>
    /// Runs a command until it succeeds. The first run may be killed. After a failure, the operator waits for the end of the faults, and
    /// then follows the error and <c>doctor</c>.
    /// </summary>
    public Result Achieve(Side side, Func<string> command, Action<Result>? afterFailure = null)
    {
        int? killAfterMs = life.Dice.OneIn(3) ? life.Dice.Between(10, 3000) : null;
        Result result = Type(command(), killAfterMs: killAfterMs);
        for (int attempt = 1; !result.IsOk; attempt++)
        {
            afterFailure?.Invoke(result);
            ClusterLife.Require(attempt <= Attempts, Rule.NoDeadEnd, $"{command().Split(' ')[0]} keeps failing: {result.Error}");
            if (attempt > 1)
            {
                StartServices();
                Ambient.Sleep(500 << attempt);
            }

            if (attempt > 2) Follow(side, result.Error);
            if (attempt > 3) Follow(side, Doctor(side).Output);
            result = attempt > 2 || life.Dice.OneIn(4) ? TypeAndAmend(command()) : Type(command());
        }

        return result;
    }

    /// <summary>Sends a command to <c>primary-port</c>. If it fails, the operator mends the cluster and repeats it.</summary>
    public void Insist(Side side, params string[] command)
    {
        Reply reply = life.Call(side.Balancer, command);
        life.Tell($"{side}> {string.Join(' ', command)}: {reply.Text}");
        if (!reply.IsError) return;
        StartServices();
        Achieve(side, () => $"check {side.Any}");
        life.Insist(side.Balancer, command);
    }

    /// <summary>Does what <c>doctor</c> prints, until it finds nothing on either side. Many findings pass by themselves at first.</summary>
    public void Mend()
    {
        long endMs = Ambient.NowMs + MendMs;
        for (int round = 0; ; round++)
        {
            StartServices();
            Ambient.Sleep(round == 0 && !life.Episode.HasFaults ? 500 : 2000 * (round + 1));
            (Side Side, Result Doctor)[] sick = [.. life.Sides
                .Select(side => (Side: side, Doctor: Doctor(side))).Where(static each => !each.Doctor.IsOk)];
            if (sick.Length == 0) return;
            ClusterLife.Require(Ambient.NowMs < endMs, Rule.NoDeadEnd, $"doctor keeps finding: {Advice.Findings(sick[0].Doctor.Output)}"
                + string.Concat(life.Machines.Where(static machine => !machine.IsRunning).Select(static machine => $"\n{machine.Log}")));
            foreach ((Side side, Result doctor) in round < 2 ? [] : sick) Follow(side, doctor.Output);
        }
    }

    /// <summary>Runs the commands in a text that apply, and those that they print in turn.</summary>
    public void Follow(Side side, string text, int depth = 3)
    {
        _advice.FollowProse(text);
        Result? restoreOfSlots = null;
        foreach (string[] arguments in depth == 0 ? [] : _advice.CommandsIn(side, text))
        {
            // The restores of a lost shard are alternatives. A second one, of an earlier time, would bring back deleted keys.
            bool restoresSlots = arguments.Contains("--cluster-only-slots");
            if (restoresSlots && restoreOfSlots is { IsOk: true } first && arguments is [.., "--cluster-until", _])
            {
                Result advised = RunAndAmend([.. arguments, "--cluster-dry-run"]);
                life.Check(() => BackupChecks.RequireNoEarlier(life, advised, first));
                continue;
            }

            life.Count(HandRunEvent.AdviceFollowed);
            Result result = RunAndAmend(arguments);
            if (restoresSlots) restoreOfSlots = result;
            if (restoresSlots && result.IsOk) life.Count(HandRunEvent.LostSlotsRestored);
            if (!result.IsOk || arguments is [.., "recover", _]) Follow(_advice.SideOf(arguments) ?? side, result.Output, depth - 1);
        }
    }

    public Result Doctor(Side side, Endpoint? address = null)
    {
        Result result = Type($"doctor {address ?? side.Any} --cluster-json");
        bool needsOrdinaryPort = !result.IsOk && result.Output.Contains("name a node by its ordinary port", StringComparison.Ordinal);
        if (needsOrdinaryPort) life.Count(HandRunEvent.OrdinaryPortAdvised);
        return needsOrdinaryPort ? Type($"doctor {side.AnyOrdinaryPort} --cluster-json") : result;
    }

    private void StartServices()
    {
        life.Episode.AwaitFaults();
        foreach (Machine machine in life.Machines) machine.Start();
        life.Backup.Start();
    }

    private Result RunAndAmend(string[] arguments)
    {
        Result result = Run(arguments);
        for (int left = 2; left > 0 && !result.IsOk && _advice.Amend(arguments, result.Error) is { } amended; left--)
            result = Run(arguments = amended);
        return result;
    }

    private Result Run(string[] arguments, string answer = "yes", int? killAfterMs = null)
    {
        string line = string.Join(' ', arguments.SkipWhile(static word => word is not ("--cluster" or "-h")));
        life.Tell($"$ {line}");
        ITool tool = life.World.StartTool(arguments, string.Concat(Enumerable.Repeat($"{answer}\n", 10)));
        bool hasEnded = tool.WaitForExit(killAfterMs ?? CommandMs);
        tool.Kill();
        if (!hasEnded) life.Count(HandRunEvent.ToolKilled);
        var result = new Result(arguments, tool.ExitCode!.Value, tool.Output);
        string end = string.Join('\n', result.Output.Split('\n').TakeLast(ToldLines));
        life.Tell($"{(hasEnded ? $"exit code {result.ExitCode}" : "killed")}\n{end}");
        ClusterLife.Require(hasEnded || killAfterMs is not null, Rule.NoDeadEnd, $"{line} does not end\n{end}");
        if (answer == "yes") NoteConsent(arguments, result);
        return result;
    }

    private void NoteConsent(string[] arguments, Result result)
    {
        if (arguments.Contains("--cluster-accept-gap")) life.Episode.Note(Events.HistoryEnded);
        if (result.Output.Contains("Readers that are behind") || result.Output.Contains("These readers have not read"))
            life.Episode.Note(Events.ReadersLeftBehind);
        if (arguments.Contains("recover") && result.HasAsked && _advice.SideOf(arguments) is { } side) life.Hazards.ConfirmLoss(side);
    }
}
