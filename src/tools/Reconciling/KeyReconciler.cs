// Makes the keys of a target agree with a source, as far as a policy says. Every restore and the catch-up do this:
//
//   Check ─▶ Survey ─▶ Delete ─▶ Write, for each dump
//
// The first two change nothing. A survey is needed only for a plan and for deletions, so no key is deleted before the whole source has
// been read. Each step can be repeated, and a cursor lets a later attempt leave out what the target has committed.
using System;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>One attempt. Each step returns null, or why it has failed; no further step may follow then.</summary>
public sealed class KeyReconciler(Reconciliation work)
{
    private const int DeletedAtOnce = 10_000;

    private Cursor? _start;

    public Counts Counts { get; } = new();

    /// <summary>Whether it continues at a cursor, so that nothing is left to delete.</summary>
    public bool Continues => _start is not null;

    /// <summary>Takes an earlier attempt's cursor, unless the source has other parts now, or the target may have lost writes.</summary>
    public Failure? ContinueAt(Cursor cursor) => Attempt(() =>
    {
        if (cursor.Source != work.Source.Identity || !work.Target.HasWritesUntil(cursor.Target)) return;
        (_start, Counts.Kept, Counts.Expired) = (cursor, cursor.KeyCount, cursor.ExpiredCount);
    });

    /// <summary>Applies a policy that refuses the keys of the target.</summary>
    public Failure? Check() => Attempt(() =>
    {
        if (work.Policy.OnlyInTarget == Act.Refuse && work.Target.Scan(work.Scope).Take(1).ToArray() is [var key])
            throw new FailureException(new(FailureKind.KeyExists, $"The cluster has keys, such as {key}."));
    });

    /// <summary>Whether any shard may take all of the source, so that no survey has to find out what each one gets.</summary>
    /// <remarks>It asks for the source's memory only if a shard could evict. Null is an error, which the source has reported.</remarks>
    public Failure? FindRoom(Func<long?> sourceBytes, out bool hasRoom)
    {
        bool found = false;
        Failure? failure = Attempt(() => found = !Room.IsLimited(work)
            || Room.HasEachShard(work, sourceBytes() ?? throw new FailureException(new(FailureKind.Unreadable, Message: null))));
        hasRoom = found;
        return failure;
    }

    /// <summary>Reads the whole source. The survey is complete only without a failure.</summary>
    public Failure? Survey(SurveyDepth depth, out Survey survey) => Attempt((survey = new Survey(work, depth)).Run);

    /// <summary>Deletes the <see cref="Reconciling.Survey.Surplus"/>, if the policy says so.</summary>
    public Failure? Delete(Survey survey) => work.Policy.OnlyInTarget != Act.Delete ? null : Attempt(() =>
    {
        foreach (SourceKey[] keys in survey.Surplus.Read().Chunk(DeletedAtOnce))
        {
            work.BeforeDelete?.Invoke();
            work.Target.Delete(keys);
        }
    });

    /// <summary>Writes the keys of a dump. Call it for the dumps in their order.</summary>
    public Failure? Write(int dump) => Attempt(() =>
    {
        int firstPart = _start is null || dump > _start.Dump ? 0 : dump == _start.Dump ? _start.Part : int.MaxValue;
        work.Source.Read(dump, firstPart, Pass.Write, (part, databases) =>
        {
            foreach (ISourceDatabase database in databases.Where(it => work.Scope.HasDatabase(it.Number)))
                new Writer(work, database, Counts).Run();
            work.AfterPart?.Invoke(
                new Cursor(work.Source.Identity, work.Target.Mark(), dump, part + 1, Counts.Written + Counts.Kept, Counts.Expired));
        });
    });

    private static Failure? Attempt(Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (FailureException e)
        {
            return e.Failure;
        }
        catch (IOException e)
        {
            return new(FailureKind.Unreadable, $"A temporary file has failed. TMPDIR chooses their directory: {e.Message}");
        }
    }
}
