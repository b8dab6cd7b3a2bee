// The life of a cluster that is run by hand, or by the service of "hexad create".
//
//   create ─▶ episode: an operation ──┬─▶ the operator mends what is left ─▶ checks ─▶ next episode
//                      and faults ────┘
//
// It is blocking code that knows only what users know: command lines, their output, and replies.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Wire.Bus;

namespace Hexad.Life;

internal abstract class ClusterLife
{
    private const int PatienceMs = 120_000;

    private readonly Story _story;
    private readonly TimeProvider _clock = Ambient.Time;
    private readonly long _bornMs = Ambient.NowMs;

    protected ClusterLife(IWorld world, LifePlan plan, Story story)
    {
        (World, Plan, Dice, _story) = (world, plan, new Dice(plan.CreationSeed), story);
        Writers = new Writers(this);
        Reader = new ChangeReader(this);
    }

    public IWorld World { get; }

    public LifePlan Plan { get; }

    /// <summary>The dice of the main thread.</summary>
    public Dice Dice { get; private set; }

    public Writers Writers { get; }

    public ChangeReader Reader { get; }

    public Ledger Ledger { get; } = new(static () => Ambient.UnixMs);

    public Outages Outages { get; } = Outages.On(Ambient.Time);

    public Episode Episode { get; private set; } = new(0, "Create");

    /// <summary>Whether the checks of this episode include a restore, which costs more than all others together.</summary>
    public bool IsRestoreDue => Has(Features.Backup) && (Plan.IsThorough || Episode.Number == (Plan.Episodes.LastOrDefault()?.Number ?? 0));

    /// <summary>The cluster that the application uses now.</summary>
    public abstract ICluster Source { get; }

    /// <summary>How long one fault may keep a client from writing.</summary>
    public virtual int FailoverMs => 10_000;

    public static void Require(bool holds, Rule rule, string text, KnownFault known = KnownFault.None)
    {
        if (!holds) throw new ViolationException(rule, text, known);
    }

    /// <summary>Repeats a check, which returns what is wrong, until it passes.</summary>
    public static void Eventually(Rule rule, int withinMs, Func<string?> check, KnownFault known = KnownFault.None)
    {
        long endMs = Ambient.NowMs + withinMs;
        for (int pauseMs = 50; check() is { } fault; pauseMs = Math.Min(2 * pauseMs, 4000))
        {
            Require(Ambient.NowMs < endMs, rule, fault, known);
            Ambient.Sleep(pauseMs);
        }
    }

    public void Live()
    {
        try
        {
            using (Measure(Phase.Creation))
            {
                Tell($"A {Plan.Kind.Name} life, with: {Plan.Features}");
                Create();
            }

            Conclude();
            foreach (PlannedEpisode episode in Plan.Episodes) Play(episode);
        }
        finally
        {
            End();
            Writers.Stop();
            Reader.Stop();
            Episode.AwaitFaults();
        }
    }

    public bool Has(Features features) => Plan.Features.HasFlag(features);

    /// <summary>A process of any machine may call it, so it does not use the clock of its thread.</summary>
    public void Tell(string text) => _story.Tell((long)_clock.GetElapsedTime(0).TotalMilliseconds - _bornMs, text);

    /// <summary>Counts a <see cref="LifeEvent"/>, or one of <see cref="LifeKind.Events"/>.</summary>
    public void Count(Enum reached) => _story.Count(reached);

    /// <summary>Charges events and CPU time to a phase, until the result is disposed. Only the main thread may call it.</summary>
    public IDisposable Measure(Phase phase) => _story.Costs.Enter(phase);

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

    /// <summary>Lets all shards lose the writes from a time until now.</summary>
    public void ForgiveLoss(long fromUnixMs) => Forgive(fromUnixMs, "all slots", static _ => true);

    /// <summary>The same for some slots. Key groups decide the slot of a key, so a node is asked for it.</summary>
    public void ForgiveLoss(long fromUnixMs, SlotSet slots, Func<Endpoint> node) => Forgive(fromUnixMs, $"{slots.Count} slots",
        key => slots.Has((int)Insist(node, "CLUSTER", "KEYSLOT", key.Name).Integer));

    /// <summary>Sends a command as the operator. A failed connection gives an error reply.</summary>
    public Reply Call(Endpoint endpoint, params string[] command)
    {
        using var caller = new Caller(this, Role.Operator);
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

    /// <summary>It is asked for each new connection, since passwords and authorities can change.</summary>
    public abstract Login LoginFor(Role role, Endpoint endpoint);

    /// <summary>The operator does what the tools advise, until they find nothing.</summary>
    public abstract void Mend();

    /// <summary>Checks what must hold after <see cref="Mend"/>, beginning with <see cref="DataChecks.Run"/>.</summary>
    public abstract void CheckHealth();

    /// <summary>Sets everything up, and calls <see cref="StartClients"/> when the source serves.</summary>
    protected abstract void Create();

    /// <summary>Chooses what a fault will strike. It runs on the main thread, while the cluster is healthy.</summary>
    protected abstract Strike Aim(Fault fault, Dice dice);

    /// <summary>Begins what accompanies an operation, until the result is disposed.</summary>
    protected virtual IDisposable? Watch(Dice dice) => null;

    /// <summary>Runs at the end, also after a violation.</summary>
    protected virtual void End()
    {
    }

    /// <summary>Creates the application's index and library, and starts its writers and its reader.</summary>
    protected void StartClients()
    {
        Insist(Source.Balancer, "FT.CREATE", Contents.Index, "PREFIX", "1", $"{Key.Indexed}:", "SCHEMA", "title", "TEXT");
        Insist(Source.Balancer, Contents.LibraryLoad(Contents.Library, 0));
        Writers.Resume();
        Reader.Start();
    }

    private void Play(PlannedEpisode planned)
    {
        Dice = new Dice(planned.Seed);
        Episode = new Episode(planned.Number, $"{planned}", [.. planned.Faults.Select(static each => each.Fault)]);
        _story.Begin(planned);
        using (Measure(Phase.Operation))
        {
            Expect([.. Episode.Faults.Select(static fault => fault.Harm)]);
            Writers.Resume();
            (Fault, Strike)[] strikes = Array.ConvertAll(planned.Faults, each => (each.Fault, Aim(each.Fault, new Dice(each.Seed))));
            foreach ((Fault fault, Strike strike) in strikes) Episode.StartFault(() => Inflict(fault, strike));
            Ambient.Sleep(Strike.LeadMs);
            using (planned.Operation.IsWatched ? Watch(new Dice(~planned.Seed)) : null) planned.Operation.Play(this);
            _story.Count(planned.Operation);
            Episode.AwaitFaults();
        }

        Conclude();
    }

    private void Expect(Harm[] harms)
    {
        // Another member has the history, unless that is struck too.
        if (harms.Contains(Harm.History) && harms.Count(static harm => harm is Harm.History or Harm.Crash or Harm.Absence) > 1)
            Episode.Note(Events.HistoryEnded);
        if (harms.Contains(Harm.Clock)) Ledger.ClockErrorMs = Ledger.SkewedClockErrorMs;
    }

    private void Inflict(Fault fault, Strike strike)
    {
        strike.AwaitBeginning();
        Tell($"! {fault.Name} begins at {strike}");
        using (Outages.Allow(fault.Impact, strike.Cluster)) fault.Play(strike);
        Tell($"! {fault.Name} ends");
        _story.Count(fault);
    }

    private void Conclude()
    {
        using (Measure(Phase.Mending)) Mend();
        Outages.EndAllowances();
        using (Measure(Phase.Checks)) CheckHealth();
        string? outage = Outages.Judge(FailoverMs, _bornMs);
        Check(() => Require(outage is null, Rule.NoOutage, $"{outage}"));
    }

    private void Forgive(long fromUnixMs, string where, Func<Key, bool> isAffected)
    {
        // A restore that follows the loss would undo later deletions of the same keys.
        Writers.TakeNewKeys();
        long untilMs = Ambient.UnixMs;
        HashSet<Key> keys = [.. Ledger.Keys.Where(isAffected)];
        Ledger.Forgive(keys, fromUnixMs, untilMs);
        Tell($"The writes of the last {untilMs - fromUnixMs} ms to {where} may be lost");
        Count(LifeEvent.LossForgiven);
    }
}
