using System;
using System.Collections.Generic;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Wire;
using static System.FormattableString;

namespace Hexad.ChangeLog;

/// <summary>What a reply has been for its request.</summary>
internal enum ReplyOutcome
{
    Malformed,

    /// <summary>The request goes on, with other words.</summary>
    Part,

    Complete,

    /// <summary>A change is larger than the memory that is left.</summary>
    NoMemory,
}

/// <summary>What a standby wants from its source. While <see cref="Decode"/> runs on a worker, nothing else touches it.</summary>
internal abstract class SourceRequest
{
    /// <summary>The source that may answer; null: any.</summary>
    public SourcePin? Pin { get; init; }

    public abstract string[] Words { get; }

    public abstract int MaxReplyBytes { get; }

    public abstract ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source);

    /// <summary>Passes the result on, once it is complete.</summary>
    public abstract void Deliver();

    /// <summary>The source has refused the last words, or has replied with something else.</summary>
    public virtual void Restart()
    {
    }
}

internal sealed class DescribeRequest(SlotRanges slots, Action<SourceDescription> done) : SourceRequest
{
    private SourceDescription? _result;

    public override string[] Words => ["DESCRIBE", $"{slots}"];

    public override int MaxReplyBytes => SourceDescription.MaxTextBytes;

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source) =>
        (_result = SourceDescription.Decode(reply)) is null ? ReplyOutcome.Malformed : ReplyOutcome.Complete;

    public override void Deliver() => done(_result!);
}

/// <summary>CLUSTER FENCE, which is a command of its own, and whose reply is OK.</summary>
internal sealed class FenceRequest(StandbySource successor, Action done) : SourceRequest
{
    public override string[] Words =>
    [
        "CLUSTER", "FENCE", successor.Host, Invariant($"{successor.Port}"), Invariant($"{successor.Reader}"),
        Invariant($"{successor.Identity}"), Invariant($"{successor.Era}"),
    ];

    public override int MaxReplyBytes => 0;

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source) => ReplyOutcome.Complete;

    public override void Deliver() => done();
}

/// <summary>What the users of a standby allow. Their names can have any bytes.</summary>
internal sealed class GrantsRequest(string name, string grants, Action<bool> done) : SourceRequest
{
    private bool _isPending;

    public override string[] Words => ["GRANTS", name, Convert.ToBase64String(Encoding.Latin1.GetBytes(grants))];

    public override int MaxReplyBytes => SourceDescription.MaxTextBytes;

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source)
    {
        _isPending = reply.SequenceEqual("0"u8);
        return ReplyOutcome.Complete;
    }

    public override void Deliver() => done(!_isPending);
}

/// <summary>The users of the source.</summary>
internal sealed class UsersRequest(Action<string[]> done) : SourceRequest
{
    private string[] _lines = [];

    public override string[] Words => ["USERS"];

    public override int MaxReplyBytes => 2 * SharedDocument.MaxBytes;

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source)
    {
        _lines = Encoding.Latin1.GetString(reply).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return ReplyOutcome.Complete;
    }

    public override void Deliver() => done(_lines);
}

/// <summary>A page, and then the parts of its large change. Those that have come outlast a connection.</summary>
internal sealed class PullRequest(SlotRanges slots, ChangePosition after, string name, Action<PulledPage> done) : SourceRequest
{
    private ArrivedPage? _page;
    private byte[] _large = [];
    private int _largeLength;

    public override string[] Words => _page?.Large is { } large
        ? ["PART", large.Member, Invariant($"{large.Ticket}"), Invariant($"{_largeLength}")]
        : ["PULL", Invariant($"{Pin!.Value.Era}"), $"{slots}", Invariant($"{after.Stamp}"), Invariant($"{after.Number}"), name];

    // Bytes that cannot be compressed grow a little.
    public override int MaxReplyBytes => LinkPages.MaxBytes + (64 << 10);

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source)
    {
        if (_page?.Large is { } large) return DecodePart(reply, large);
        _page = LinkPages.Decode(reply, slots, after, source.Databases);
        return _page is null ? ReplyOutcome.Malformed : _page.Large is null ? ReplyOutcome.Complete : ReplyOutcome.Part;
    }

    public override void Deliver() => done(new PulledPage(_page!.Changes, _page.End, _page.SourceStamp, _page.BytesBehind));

    public override void Restart() => (_page, _large, _largeLength) = (null, [], 0);

    private ReplyOutcome DecodePart(ReadOnlySpan<byte> reply, LargeChange large)
    {
        var fields = new FieldReader(reply);
        byte[] part = fields.Unpacked(Math.Min(LargeChanges.PartBytes, large.Length - _largeLength));
        if (!fields.IsComplete || part.Length == 0) return ReplyOutcome.Malformed;
        if (_largeLength == 0) _large = GC.AllocateUninitializedArray<byte>(large.Length);
        part.CopyTo(_large, _largeLength);
        if ((_largeLength += part.Length) < large.Length) return ReplyOutcome.Part;
        _page!.Changes[^1] = _page.Changes[^1] with { Command = _large };
        return LinkProtocol.CommandLength(_large) == large.Length ? ReplyOutcome.Complete : ReplyOutcome.Malformed;
    }
}

/// <summary>The next pieces of a copy. A reply without any only says that the source still waits.</summary>
internal sealed class PiecesRequest(long id, CopyPlace place, Action<IReadOnlyList<CopyPiece>, CopyPlace> done) : SourceRequest
{
    private CopyPlace _place = place;
    private List<CopyPiece> _pieces = [];

    public override string[] Words =>
        ["COPY", Invariant($"{Pin!.Value.Era}"), $"{_place.Missing}", Invariant($"{id}"), Invariant($"{_place.Token}")];

    public override int MaxReplyBytes => CopyPieces.MaxBytes;

    public override ReplyOutcome Decode(ReadOnlySpan<byte> reply, SourceDescription source)
    {
        if (CopyPieces.Decode(reply, _place) is not { } decoded)
        {
            // The same token would bring the same reply.
            _place = new CopyPlace(_place.Missing);
            return ReplyOutcome.Malformed;
        }

        (_pieces, _place) = decoded;
        return _pieces.Count == 0 ? ReplyOutcome.Part : ReplyOutcome.Complete;
    }

    public override void Deliver() => done(_pieces, _place);
}
