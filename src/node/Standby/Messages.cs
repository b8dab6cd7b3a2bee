// What the nodes of a cluster tell each other about its standby. An order goes to the owners of all slots, and each answers with a report.
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Wire;

namespace Hexad.Standby;

internal enum OrderKind
{
    Report,
    Follow,
    FollowAfter,
    Stop,
    Open,
    Seal,
    Unseal,
    Reset,

    /// <summary>Reset and Follow in one step, with no write between them.</summary>
    Replace,

    /// <summary>Seal that needs no log, and passes over a standby.</summary>
    SealToDiscard,

    /// <summary>Replace, also for a sealed shard with keys.</summary>
    Discard,

    /// <summary>Stop and Open without a cut.</summary>
    ForceOpen,

    /// <summary>Seal at the request of a promoted standby.</summary>
    Yield,

    /// <summary>A promoted shard begins to ask its former source for that; without a source, it gives up.</summary>
    SetFence,
}

/// <summary>Why the lag of a standby grows. A later one explains more than an earlier one.</summary>
internal enum Cause
{
    None,
    OtherShard,
    CatchingUp,
    SourceStalled,
    Copying,
    Paused,
    Stopped,
    SourceUnreachable,
    Disk,
    OutOfMemory,
    Unsupported,
    ChangesLost,
    NewEra,
    OtherSource,
    Diverged,
}

/// <summary>Repeating an order changes nothing.</summary>
internal sealed record Order(OrderKind Kind, StandbySource? Source = null, ChangeStamp Stamp = default)
{
    public const string Topic = "standby.order";

    /// <summary>Whether it only asks for the error, so that no shard acts unless all can.</summary>
    public bool OnlyChecks { get; init; }

    /// <summary>The digest of the sender's functions, if it wants those of slot 0 when they differ.</summary>
    public long? Functions { get; init; }

    /// <summary>For <see cref="OrderKind.ForceOpen"/>, the stamp up to which stored changes are applied.</summary>
    public ChangeStamp Through { get; init; }

    public static Order? Decode(byte[] body)
    {
        var fields = new FieldReader(body);
        var order = new Order((OrderKind)fields.UpTo((int)OrderKind.SetFence), StandbySource.Read(ref fields), new(fields.Number()))
        {
            OnlyChecks = fields.Flag(),
            Functions = fields.Flag() ? fields.Number() : null,
            Through = fields.HasMore ? new(fields.Number()) : ChangeStamp.None,
        };
        fields.Require(order is { Stamp.Value: >= 0 and < StampClock.Limit, Through.Value: >= 0 and < StampClock.Limit });
        fields.Require(order.Source is not null || order.Kind is OrderKind.Report or OrderKind.Stop or OrderKind.Open or OrderKind.Seal
            or OrderKind.Unseal or OrderKind.Reset or OrderKind.SetFence);
        return fields.IsComplete ? order : null;
    }

    public RpcRequest ToRequest()
    {
        FieldWriter fields = StandbySource.Write(new FieldWriter().Number((int)Kind), Source).Number(Stamp).Flag(OnlyChecks);
        if (Functions is { } digest) fields.Flag(true).Number(digest);
        else fields.Flag(false);
        if (Through > 0) fields.Number(Through);
        return new RpcRequest(Topic, fields.ToArray()) { IsRepeatable = true };
    }
}

/// <summary>How far a primary is behind its source, and why. -1 is unknown.</summary>
internal sealed record Progress(long CopiedBytes, long LagMs, long LagBytes, Cause Cause, string Detail)
{
    private static readonly string[] Names =
    [
        "none", "other-shard", "catching-up", "source-stalled", "copying", "paused", "stopped", "source-unreachable", "disk",
        "out-of-memory", "unsupported", "changes-lost", "new-era", "other-source", "diverged",
    ];

    public static Progress None { get; } = new(0, -1, -1, Cause.None, "");

    public string CauseName => Names[(int)Cause];

    public bool NeedsOperator => Cause >= Cause.OutOfMemory;
}

/// <summary>The answer to an order.</summary>
/// <param name="Shard">What the rules need.</param>
/// <param name="CopiedSlots">The number of the asked slots that have been copied.</param>
/// <param name="Progress">What operators see.</param>
/// <param name="Digest">That of the shard's functions.</param>
/// <param name="Functions">Their sources, if the order has asked for them.</param>
internal sealed record Report(ShardReport Shard, int CopiedSlots, Progress Progress, long Digest, byte[][]? Functions)
{
    public const string Malformed = "ERR A node has sent a malformed message about the standby";

    /// <summary>The reports in the order of their slots; null if one is malformed.</summary>
    public static Report[]? AllOf(RpcResponses responses)
    {
        Report[] reports = [.. responses.Parts.Select(static part => Decode(part.Body)).OfType<Report>()];
        return reports.Length == responses.Parts.Count && reports.Length > 0 ? reports : null;
    }

    public byte[] Encode()
    {
        FieldWriter fields = StandbySource.Write(new FieldWriter().Number((int)Shard.Role), Shard.Source).Number(Shard.Stamp)
            .Number(Shard.Stored).Number(Shard.Applied).Number(Shard.Reached).Number(CopiedSlots).Number(Progress.CopiedBytes)
            .Number(Progress.LagMs).Number(Progress.LagBytes).Number((int)Progress.Cause).Utf8Text(Progress.Detail).Number(Digest);
        fields.Flag(Functions is not null).Number(Functions?.Length ?? 0);
        foreach (byte[] source in Functions ?? []) fields.Bytes(source);
        return fields.ToArray();
    }

    private static Report? Decode(byte[] body)
    {
        var fields = new FieldReader(body);
        var shard = new ShardReport((StandbyRole)fields.UpTo((int)StandbyRole.Importing), StandbySource.Read(ref fields),
            new(fields.Number()), new(fields.Number()), new(fields.Number()), new(fields.Number()));
        fields.Require(shard.Source is not null || !(shard.Role.IsStandby() || shard.Role == StandbyRole.Promoted));
        var report = new Report(shard, fields.UpTo(ushort.MaxValue),
            new Progress(fields.Number(), fields.Number(), fields.Number(), (Cause)fields.UpTo((int)Cause.Diverged), fields.Utf8Text()),
            fields.Number(), ReadFunctions(ref fields));
        return fields.IsComplete ? report : null;
    }

    private static byte[][]? ReadFunctions(ref FieldReader fields)
    {
        (bool hasFunctions, byte[][] sources) = (fields.Flag(), new byte[fields.Count()][]);
        for (int i = 0; i < sources.Length; i++) sources[i] = fields.Bytes().ToArray();
        return hasFunctions ? sources : null;
    }
}
