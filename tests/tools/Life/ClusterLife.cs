// The life of a cluster that has everything on: durable shards, primary-port, users, key groups, an index, the log, a backup and a standby.
//
//   create ─▶ episode: an operation ──┬─▶ the operator follows doctor ─▶ checks ─▶ next episode
//                      and faults ────┘
//
// It is blocking code that knows only what users know: command lines, their output, and replies.
using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

internal sealed class ClusterLife
{
    private const int PatienceMs = 120_000;

    private readonly Choices _choices;
    private readonly Story _story;
    private readonly long _bornMs = Ambient.NowMs;

    public ClusterLife(IWorld world, ulong seed, Choices choices, Story story)
    {
        (World, Dice, _choices, _story) = (world, new Dice(seed), choices, story);
        Settings = new Settings(Dice, choices.IsManaged(seed));
        (Source, Standby, Rehearsal) = (new Side(this, 1), new Side(this, 2), new Side(this, 3));
        Fleet = choices.IsManaged(seed) ? new Fleet(this, Source) : null;
        (Operator, Backup) = (new Operator(this), new BackupService(this));
        (Writer, Reader) = (new Writer(this, Dice.Split()), new ChangeReader(this));
    }

    public IWorld World { get; }

    /// <summary>Those of the main thread.</summary>
    public Dice Dice { get; private set; }

    public Settings Settings { get; }

    public int GroupKeys => _choices.GroupKeys;

    public bool IsUnfenced => _choices.IsUnfenced;

    /// <summary>Null unless a side is managed.</summary>
    public Fleet? Fleet { get; }

    public Side Source { get; private set; }

    public Side Standby { get; private set; }

    /// <summary>Where backups are restored to check them.</summary>
    public Side Rehearsal { get; }

    public Side AnySide => Dice.Of(Source, Source, Standby);

    public Machine[] Machines => [.. Source.Machines, .. Standby.Machines];

    public Operator Operator { get; }

    public BackupService Backup { get; }

    public Writer Writer { get; }

    public ChangeReader Reader { get; }

    public Ledger Ledger { get; } = new();

    public Episode Episode { get; private set; } = new(0, "Create");

    public static void Require(bool holds, Rule rule, string text)
    {
        if (!holds) throw new ViolationException(rule, text);
    }

    /// <summary>Repeats a check, which returns what is wrong, until it passes.</summary>
    public static void Eventually(Rule rule, int withinMs, Func<string?> check)
    {
        long endMs = Ambient.NowMs + withinMs;
        for (int pauseMs = 50; check() is { } fault; pauseMs = Math.Min(2 * pauseMs, 4000))
        {
            Require(Ambient.NowMs < endMs, rule, fault);
            Ambient.Sleep(pauseMs);
        }
    }

    public void Live()
    {
        // On real processes the number of draws depends on timing. So that a seed still gives the same episodes, each has its own dice.
        Dice episodes = Dice.Split();
        try
        {
            Tell($"{Settings}");
            Creation.Run(this);
            for (int number = 1; number <= _choices.Episodes; number++) Play(number, episodes.Split());
        }
        finally
        {
            Fleet?.TellOutput();
            Writer.Stop();
            Reader.Stop();
            Episode.AwaitFaults();
        }
    }

    public void Tell(string text) => _story.Tell(Ambient.NowMs - _bornMs, text);

    /// <summary>Runs a check after whose failure the life can go on.</summary>
    public void Check(Action check)
    {
        try
        {
            check();
        }
        catch (ViolationException violation)
        {
            _story.Report(violation);
        }
    }

    /// <summary>After a switch or a promotion, the clients and a new backup move to the new source.</summary>
    public void ExchangeRoles()
    {
        (Source, Standby) = (Standby, Source);
        Writer.Sides = [Source];
        Backup.BeginAnew();
    }

    /// <summary>Sends a command as the operator. A failed connection gives an error reply.</summary>
    public Reply Call(Endpoint endpoint, params string[] command)
    {
        using var caller = new Caller(World, "operator");
        return caller.Call(endpoint, command);
    }

    public Reply Insist(Endpoint endpoint, params string[] command) => Insist(() => endpoint, command);

    /// <summary>Repeats a command until it succeeds.</summary>
    public Reply Insist(Func<Endpoint> endpoint, params string[] command)
    {
        Reply reply = Reply.Null();
        Eventually(Rule.NoDeadEnd, PatienceMs,
            () => (reply = Call(endpoint(), command)).IsError ? $"{command[0]} keeps failing at {endpoint()}: {reply.Text}" : null);
        return reply;
    }

    private void Play(int number, Dice dice)
    {
        Operation[] operations = _choices.Operations ?? (Fleet is null ? Operation.All : FleetOperations.All);
        Fault[] possible = _choices.Faults ?? [.. Faults.All, .. Fleet is null ? [] : FleetFaults.All];
        Operation operation = _choices.IsInOrder ? operations[(number - 1) % operations.Length]
            : dice.Weighted(operations, static each => each.Weight);
        Fault[] faults = [.. Enumerable.Range(0, possible.Length == 0 ? 0 : dice.Of(0, 1, 1, 2, 2, 3))
            .Select(_ => dice.Weighted(possible, static each => each.Weight)).Distinct()];
        (Dice, Episode) = (dice, new Episode(number, string.Join(" + ", [operation.Name, .. faults.Select(static each => each.Name)])));
        _story.Begin(Episode);
        Expect([.. faults.Select(static fault => fault.Harm)]);
        Writer.Resume();
        foreach (Strike strike in Array.ConvertAll(faults, fault => new Strike(this, fault, dice.Split()))) Episode.StartFault(strike.Run);
        Ambient.Sleep(Strike.LeadMs);
        operation.Run(this);
        Episode.AwaitFaults();
        Fleet?.Settle();
        Operator.Mend();
        Source.Tidy();
        Standby.Tidy();
        HealthChecks.Run(this);
    }

    private void Expect(Harm[] harms)
    {
        // A crash may hit the only member that is in sync.
        if (harms.Contains(Harm.Crash) && !Settings.SyncsAlways) Episode.Note(Events.CopiesLost);

        // Another member has the history, unless that is struck too.
        if (harms.Contains(Harm.History) && harms.Count(static harm => harm is Harm.History or Harm.Crash or Harm.Absence) > 1)
            Episode.Note(Events.HistoryEnded);
        if (harms.Contains(Harm.Clock)) Ledger.ClockErrorMs = Ledger.SkewedClockErrorMs;
    }
}
