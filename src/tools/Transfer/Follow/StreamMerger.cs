// Applies the streams of a source's shards to one cluster. They have no common order, and need none, since each changes only the keys of
// the slots that its shard had at its snapshot.
//
//   keys of those slots      applied
//   other keys               left out: they arrive by a migration, or are deleted after one
//   FLUSHALL, FLUSHDB        deletes the keys of those slots
//   functions, indexes       see MergedDefinitions
//   signs of a migration     the shard needs a new snapshot, even if the slots are back when the source is next asked
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

internal sealed class StreamMerger(ImportTarget target, ScratchServer scratch, MergedDefinitions definitions)
{
    private readonly WriteRouter _router = new(target, scratch);

    /// <summary>Queues the next writes of a stream.</summary>
    public void Apply(ShardStream stream)
    {
        List<SourceCommand> writes = stream.Link!.TakeCommands();
        writes.RemoveAll(write => IsMoveBetweenOthers(write, stream));
        if (stream.Primary!.Myself is not null && writes.Find(write => NeedsSnapshot(write, stream)) is { } sign)
        {
            stream.Outdate($"{stream.Primary.Address} has sent {sign.Name}, as when slots move");
            return;
        }

        if (stream.Copy.HasAllSlots) _router.Route(writes);
        else RouteOwn(writes, stream);
        stream.Advance();
    }

    /// <summary>Deletes the keys of a stream's slots. The cluster may place keys by other rules, so it is scanned.</summary>
    public void Delete(ShardStream stream, int? database = null)
    {
        ForgetValues();
        foreach (SourceKey key in target.Scan(database).Where(key => stream.Owns(key.Name))) target.Add(key.Command("UNLINK"));
    }

    /// <summary>Keys of the cluster change otherwise than by a stream.</summary>
    public void ForgetValues() => _router.DropCopies();

    // Tools send CLUSTER SETSLOT slot NODE id to all primaries, and Valkey propagates it.
    private static bool IsMoveBetweenOthers(SourceCommand write, ShardStream stream) =>
        write is { Arguments.Length: >= 5, Name: "CLUSTER" } && write.Keyword(1) == "SETSLOT" && write.Keyword(3) == "NODE"
        && !stream.Copy.Slots.Has(CNumber.Int32(write.Keyword(2)))
        && !stream.Copy.Members.Any(member => write.Arguments[4].SequenceEqual(SourceCommand.Word(member.NodeId)));

    private static bool NeedsSnapshot(SourceCommand write, ShardStream stream) =>
        write.Name is "CLUSTER" or "TRIMSLOTS" or "SFLUSH" or "RESTORE-ASKING"
        || (!stream.Copy.HasAllSlots && MergedDefinitions.NeedsSnapshot(write));

    private void RouteOwn(List<SourceCommand> writes, ShardStream stream)
    {
        List<SourceCommand> own = [];
        foreach (SourceCommand write in writes.SelectMany(WriteRouter.Split))
        {
            if (scratch.KeysOf(write) is [var key, ..])
            {
                if (stream.Owns(key.Name)) own.Add(write);
                continue;
            }

            _router.Route(own);
            own.Clear();
            RouteWithoutKeys(write, stream);
        }

        _router.Route(own);
    }

    private void RouteWithoutKeys(SourceCommand write, ShardStream stream)
    {
        if (write.Name is not ("FLUSHALL" or "FLUSHDB"))
        {
            definitions.Apply(write, stream);
            return;
        }

        int? database = write.Name == "FLUSHDB" ? write.Database : null;
        if (database is null or 0) definitions.DropIndexes(stream);
        Delete(stream, database);
    }
}
