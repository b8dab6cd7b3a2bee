// What the tool that follows a Redis server sends to a shard, and what the shard replies. docs/design/migration.md has the argument.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeRules;

public enum ImportStep
{
    /// <summary>Changes nothing.</summary>
    Read,

    /// <summary>An empty shard begins to refuse clients' writes. One that does so already takes another run, and keeps its data.</summary>
    Claim,

    /// <summary>An importing shard takes another run, and deletes its data.</summary>
    Restart,

    /// <summary>Applies the next batch of a run.</summary>
    Write,

    /// <summary>Accepts clients' writes again.</summary>
    Open,

    /// <summary>Applies writes between two batches, and keeps the mark. They must be repeatable.</summary>
    Repair,
}

public enum ImportOutcome
{
    Done,

    /// <summary>The shard has another run or role, or lacks an earlier batch.</summary>
    Stale,

    /// <summary>The shard is above its memory limit, and has applied nothing of the batch.</summary>
    OutOfMemory,

    /// <summary>The report has the reason. After a batch has failed, the shard needs a new copy.</summary>
    Failed,
}

/// <summary>A position in the replication stream of a server, with the database that is selected there.</summary>
public sealed record SourcePosition(string ReplicationId, long Offset, int Database)
{
    /// <summary>Between the id of one followed server and the rest of the tool's text.</summary>
    public const char IdSeparator = '|';
}

/// <summary>How far a shard has imported. The record is in one unit of the stream with the writes that it counts.</summary>
/// <param name="Run">The random number of the tool that may write.</param>
/// <param name="Batches">The number of its batches that the shard has applied; -1 after one has failed.</param>
/// <param name="Position">The shard has all writes up to it. Its id is any text of the tool, which can describe several streams.</param>
/// <param name="IsExact">Whether it has no later write.</param>
public sealed record ImportMark(long Run, long Batches = 0, SourcePosition? Position = null, bool IsExact = false) : StandbyRecord
{
    public static ImportMark None { get; } = new(Run: 0);

    public static ImportMark Read(ref FieldReader fields) => new(fields.Number(), fields.Number(),
        fields.Flag() ? new SourcePosition(fields.Text(), fields.Number(), fields.UpTo(int.MaxValue)) : null, fields.Flag());

    public FieldWriter Write(FieldWriter fields)
    {
        fields.Number(Run).Number(Batches).Flag(Position is not null);
        if (Position is not null) fields.Text(Position.ReplicationId).Number(Position.Offset).Number(Position.Database);
        return fields.Flag(IsExact);
    }
}

/// <summary>An encoded command, and its database.</summary>
public readonly record struct ImportCommand(int Database, ReadOnlyMemory<byte> Bytes);

/// <summary>An order for the shard that has a slot. Repeating it changes nothing.</summary>
/// <param name="Slot">Any slot of the shard.</param>
/// <param name="Step">What the shard does.</param>
/// <param name="ExpectedRun">The shard changes only if it has this run.</param>
public sealed record ImportOrder(int Slot, ImportStep Step, long ExpectedRun = 0)
{
    /// <summary>The <see cref="JsonVersion"/> of Valkey's module.</summary>
    public const int ValkeyJson = -1;

    /// <summary>The <see cref="ExpectedRun"/> of a read that asks for the state. With 0, release 0.8.0 would cut the position.</summary>
    public const long AnyRun = -1;

    /// <summary>The mark after the step. A claim takes only its run.</summary>
    public ImportMark Mark { get; init; } = ImportMark.None;

    /// <summary>The address of the server, for a claim.</summary>
    public StandbySource? Source { get; init; }

    /// <summary>The version of that server's RedisJSON, on which the results of some writes depend; 0 for Hexad's rules.</summary>
    public int JsonVersion { get; init; }

    /// <summary>Writes, or for <see cref="ImportStep.Read"/> commands whose replies are reported.</summary>
    public IReadOnlyList<ImportCommand> Commands { get; init; } = [];

    /// <summary>Null if the bytes are malformed. The commands refer to them.</summary>
    public static ImportOrder? Decode(int slot, ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes.Span);
        var order = new ImportOrder(slot, (ImportStep)fields.UpTo((int)ImportStep.Repair), fields.Number())
        {
            Mark = ImportMark.Read(ref fields),
            Source = StandbySource.Read(ref fields),
            JsonVersion = fields.Int32(),
        };
        var commands = new ImportCommand[fields.Count()];
        for (int i = 0; i < commands.Length; i++)
        {
            (int database, int length) = (fields.UpTo(int.MaxValue), fields.Bytes().Length);
            commands[i] = new ImportCommand(database, bytes.Slice(fields.Position - length, length));
        }

        fields.Require(order.Step != ImportStep.Claim || order.Source?.Host.AsSpan().ContainsAnyExceptInRange('!', '~') == false);
        return fields.IsComplete ? order with { Commands = commands } : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        // An estimate, which saves a batch from being copied while its buffer grows.
        const int HeadBytes = 1024, FramingBytes = 4;
        int capacity = HeadBytes + Commands.Sum(static command => FramingBytes + FieldWriter.BufferedBytes(command.Bytes.Length));
        FieldWriter fields = Mark.Write(new FieldWriter(capacity).Number((int)Step).Number(ExpectedRun));
        StandbySource.Write(fields, Source).Int32(JsonVersion).Number(Commands.Count);
        foreach (ImportCommand command in Commands) fields.Number(command.Database).Bytes(command.Bytes);
        return fields.ToMemory();
    }
}

/// <summary>The committed state of a shard after an order.</summary>
public sealed record ImportReport(ImportOutcome Outcome, string Reason, Transition Role, ImportMark Mark, SlotRanges Slots)
{
    public long KeyCount { get; init; }

    /// <summary>The encoded replies to the commands of a read.</summary>
    public ReadOnlyMemory<byte> Replies { get; init; }

    public bool IsImporting => Role.Role == StandbyRole.Importing;

    /// <summary>Null if the bytes are malformed.</summary>
    public static ImportReport? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes.Span);
        (var outcome, string reason) = ((ImportOutcome)fields.UpTo((int)ImportOutcome.Failed), fields.Utf8Text());
        (var mark, long keyCount) = (ImportMark.Read(ref fields), fields.Number());
        return StandbyRecord.Decode(fields.Bytes().ToArray()) is Transition role
            && SlotRanges.TryParse(fields.Text(), out SlotRanges? slots) && !fields.HasFailed
            ? new ImportReport(outcome, reason, role, mark, slots) { KeyCount = keyCount, Replies = bytes[fields.Position..] }
            : null;
    }

    public byte[] Encode() => Mark.Write(new FieldWriter().Number((int)Outcome).Utf8Text(Reason)).Number(KeyCount)
        .Bytes(Role.Encode().ToArray()).Text($"{Slots}").RawPiece(Replies).ToArray();
}
