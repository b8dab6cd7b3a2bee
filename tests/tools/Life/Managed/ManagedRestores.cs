using System;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>
/// Accidents that <c>hexad restore</c> undoes while the application writes new keys. Afterwards the cluster has exactly the data of
/// before, and all that was written since.
/// </summary>
internal static class ManagedRestores
{
    private const int SlowRestoreMs = 20_000, WritingMs = 8000, TinyPartBytes = 32 << 10;
    private const string PartVariable = "HEXAD_RESTORE_PART_BYTES";

    public static void RestoreDeletedKey(ManagedLife life) => Undoing(life, (before, beforeMs) =>
    {
        Key key = life.Dice.Of<Key>([.. before.Cells.Keys.OrderBy(static key => key.Name, StringComparer.Ordinal)]);
        using var caller = new Caller(life, Role.Application) { Database = key.Database };
        life.Tell($"DEL {key}: {caller.Call(life.Source.Balancer, "DEL", key.Name).Text}");
        Restore(life, $"--until {beforeMs} {life.Dice.Of($"--pattern {key}", "--only-missing", "--merge")}");
    });

    public static void RestoreAfterFlush(ManagedLife life) => Undoing(life, (before, beforeMs) =>
    {
        life.Insist(life.Source.Balancer, "FLUSHALL");
        using IDisposable reader = PartialStateReader.Start(life, before);
        Restore(life, $"{life.Dice.Of("--before-flush", $"--until {beforeMs}")} --merge");
    });

    /// <summary>A producer pushes to its queue between the flush and the restore. Each job must be there once, and in order.</summary>
    public static void RestoreUsedQueue(ManagedLife life)
    {
        const string Queue = "backlog";
        life.ComeToRest();
        life.Ledger.Admit(Queue);
        life.Insist(life.Source.Balancer, "LPUSH", Queue, "1", "2");
        Undoing(life, (_, _) =>
        {
            life.Insist(life.Source.Balancer, "FLUSHALL");
            life.Insist(life.Source.Balancer, "LPUSH", Queue, "3");
            bool putsBackLater = life.Dice.OneIn(2);
            Restore(life, $"--before-flush --merge{(putsBackLater ? "" : " --put-back tail")}");
            if (putsBackLater) life.Operator.Achieve(life.Source, "conflicts --put-back tail --yes");
        });
        string jobs = string.Join(' ', Caller.Words(life.Insist(life.Source.Balancer, "LRANGE", Queue, "0", "-1")));
        ClusterLife.Require(jobs == "3 2 1", Rule.NoLoss, $"after the restore, the queue has the jobs '{jobs}'");
        life.Insist(life.Source.Balancer, "DEL", Queue);
    }

    /// <summary>The operator takes back all that the application has written since a time.</summary>
    public static void RestoreExactly(ManagedLife life) => Undoing(life, (_, beforeMs) =>
    {
        life.Writers.Resume();
        int unwanted = life.Writers.Generation;
        Ambient.Sleep(WritingMs);
        life.Writers.Stop();
        Restore(life, $"--until {beforeMs} --exact --yes");
        life.ForgiveLoss(beforeMs);
        Disasters.RenewStandby(life);
        life.Writers.Stop();
        life.ComeToRest();
        Key? later = Contents.Of(life, life.Source.Balancer).Cells.Keys.FirstOrDefault(key => key.Generation == unwanted);
        ClusterLife.Require(later is null, Rule.NoFalseOk, $"an exact restore has left the later key {later}");
    });

    /// <summary>The application deletes a key of another database after the flush, which must not return.</summary>
    public static void RestoreOneDatabase(ManagedLife life) => Undoing(life, (before, _) =>
    {
        int database = life.Dice.Of<int>([.. before.Cells.Keys.Select(static key => key.Database).Distinct().Order()]);
        using var flushing = new Caller(life, Role.Application) { Database = database };
        using var working = new Caller(life, Role.Application) { Database = database == 0 ? 1 : 0 };
        Reply[] replies =
        [
            working.Call(life.Source.Balancer, "SET", "job", "1"),
            flushing.Call(life.Source.Balancer, "FLUSHDB"),
            working.Call(life.Source.Balancer, "DEL", "job"),
        ];
        foreach (Reply reply in replies) ClusterLife.Require(!reply.IsError, Rule.NoFalseOk, $"a cluster at rest replies: {reply.Text}");
        Restore(life, $"--before-flush --database {database} --merge");
        ManagedLife.AwaitRepair(() =>
            working.Call(life.Source.Balancer, "EXISTS", "job") is { IsError: false, Integer: 0 } ? null : "a finished job has returned");
    });

    /// <summary>Goes back to a listed time of this episode, compares the data with the writes until then, and returns.</summary>
    public static void RestoreListedTime(ManagedLife life)
    {
        Ambient.Sleep(WritingMs);
        Undoing(life, (_, beforeMs) =>
        {
            // Earlier episodes may have deleted and restored keys.
            long earliestMs = life.Episode.BeganMs + life.Ledger.ClockErrorMs;
            (long fromMs, long toMs) = life.Dice.Of(Array.FindAll(life.Listed.List(), range => range.ToMs >= earliestMs));
            long untilMs = life.Listed.Draw(Math.Max(fromMs, earliestMs), toMs);
            life.Insist(life.Source.Balancer, "FLUSHALL");
            life.Insist(life.Source.Balancer, "FUNCTION", "FLUSH");
            life.Operator.Achieve(() => ServerFor(life), () => $"restore --until {untilMs} --only-missing");
            string? fault = life.Ledger.Judge(Contents.Of(life, life.Source.Balancer), untilMs);
            ClusterLife.Require(fault is null, Rule.NoFalseOk, $"a restore to a listed time {fault}");
            life.Insist(life.Source.Balancer, "FLUSHALL");
            life.Insist(life.Source.Balancer, "FUNCTION", "FLUSH");
            Restore(life, $"--until {beforeMs} --merge");
        });
    }

    /// <summary>A server joins while a restore is under way, which must succeed at its first attempt.</summary>
    public static void JoinDuringRestore(ManagedLife life)
    {
        Region region = life.Source;
        if (region.Members.Length > ClusterGoal.FewestMachines) MachineChanges.Drain(life, region.Any);
        life.Mend();
        Undoing(life, (_, beforeMs) =>
        {
            life.Insist(region.Balancer, "FLUSHALL");
            life.Writers.Resume();
            VirtualTool restore =
                BeginSlowly(life, $"restore --until {beforeMs} --merge", static request => request.Contains("DUMP-SCAN"));
            ClusterLife.Require(!restore.HasEnded, Rule.NoDeadEnd, $"the restore ends before it copies keys: {restore.Output}");
            life.Count(ManagedEvent.CommandsOverlapped);
            MachineChanges.Enter(life, region.Add());
            Result result = life.Operator.Await(restore);
            ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"a restore fails beside a join: {result.Error}");
        });
    }

    /// <summary>Returns the verb when its worker begins a long wait before the first such request, or when the verb has ended.</summary>
    public static VirtualTool BeginSlowly(ManagedLife life, string command, Func<string, bool> isSlow)
    {
        bool isReached = false;
        life.Simulator.HexadStarted += SlowDown;
        VirtualTool verb = life.Operator.Begin(ServerFor(life), Advice.Split(command));
        Ambient.Host!.Wait(() => isReached || verb.HasEnded, Timeout.Infinite);
        life.Simulator.HexadStarted -= SlowDown;
        isReached = true;
        return verb;

        void SlowDown(VirtualTool tool) => tool.BeforeSend += (_, request) =>
        {
            if (isReached || !isSlow(Encoding.Latin1.GetString(request))) return;
            isReached = true;
            Ambient.Sleep(SlowRestoreMs);
        };
    }

    // The accident gets the data, and a time at which the backup has it. A gap in the history would be another accident.
    public static void Undoing(ManagedLife life, Action<Contents, long> accident)
    {
        life.ComeToRest();
        using IDisposable phase = life.Measure(Phase.Restores);
        // An idle backup reports its progress only once a minute.
        life.Writers.Resume();
        long restMs = Ambient.UnixMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(restMs));
        life.Writers.Stop();
        Contents before = Contents.Of(life, life.Source.Balancer);
        Ambient.Sleep(2 * (int)life.Ledger.ClockErrorMs);
        Ambient.SetVariable(PartVariable, life.IsSingleShard ? $"{TinyPartBytes}" : null);
        int generation = life.Writers.Generation;
        using (life.Outages.Allow(Impact.Outage)) accident(before, Ambient.UnixMs - life.Ledger.ClockErrorMs);
        Ambient.SetVariable(PartVariable, null);
        life.ComeToRest();
        life.Writers.Stop();
        DeleteConflicts(life);
        Contents after = Contents.Of(life, life.Source.Balancer);
        string? difference = after.DifferenceFrom(before, generation) ?? life.Ledger.Judge(after);
        ClusterLife.Require(difference is null, Rule.NoFalseOk, $"after the restore, the cluster {difference}");
        life.Count(life.Source.Backup!.IsBucket ? ManagedEvent.RestoredFromBucket : ManagedEvent.RestoredFromDirectory);
    }

    /// <summary>The writers use the same sessions before and after an accident. The ledger misses any other key that ends here.</summary>
    public static void DeleteConflicts(ManagedLife life) => life.Operator.Achieve(life.Source, "conflicts --delete --yes");

    private static void Restore(ManagedLife life, string options)
    {
        life.Writers.Resume();
        if (life.Episode.HasFaults)
        {
            life.Count(ManagedEvent.RestoredUnderFault);
            life.StrikeSoon(life.Dice.Of(life.Source.Members), withinMs: 8000);
        }

        life.Operator.Achieve(() => ServerFor(life), () => $"restore {options}");
    }

    public static Server ServerFor(ManagedLife life) =>
        life.Source.Backup is { IsBucket: false } backup ? life.Source.Find(backup.Machine)! : life.Source.Any;
}
