// The arguments that XADD and XTRIM have in common: which of the oldest entries to remove.
//
//   MAXLEN|MINID [=|~] threshold [LIMIT count] [KEEPREF|DELREF|ACKED]
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The options of XADD up to the ID, or those of XTRIM.</summary>
internal ref struct StreamTrimArguments
{
    private const long NodesPerTrim = 100;
    private const long DefaultLimit = 10_000;
    private const long MaxDefaultLimit = 1_000_000;

    private bool _limitGiven;

    public StreamTrim Trim;

    /// <summary>Whether to trim at all.</summary>
    public bool HasTrim { get; private set; }

    /// <summary>The index of the threshold. The argument before it is <c>~</c> if the trim is approximate.</summary>
    public int ThresholdAt { get; private set; }

    /// <summary>What happens to the references of consumer groups to the removed entries.</summary>
    public StreamReferencePolicy Policy { get; private set; }

    /// <summary>XADD: whether not to create a stream that does not exist.</summary>
    public bool NeedsStream { get; private set; }

    /// <summary>XADD: the index of IDMP or IDMPAUTO, which the name of the producer follows; 0 without them.</summary>
    public int IdempotenceAt { get; private set; }

    /// <summary>XADD: the number of arguments of that option, with its keyword: 3 for IDMP, 2 for IDMPAUTO.</summary>
    public int IdempotenceCount { get; private set; }

    /// <summary>XADD: the index of the ID.</summary>
    public int IdAt { get; private set; }

    /// <summary>XADD: the ID, if <see cref="HasId"/>.</summary>
    public StreamId Id { get; private set; }

    /// <summary>XADD: whether an ID was given.</summary>
    public bool HasId { get; private set; }

    /// <summary>XADD: whether the given ID has a sequence number.</summary>
    public bool HasSeq { get; private set; }

    /// <summary>Reads the arguments from index 2 on. Replies with an error and returns false if they are wrong.</summary>
    public static bool TryRead(in CommandContext call, bool adds, out StreamTrimArguments arguments)
    {
        arguments = default;
        int i = 2;
        for (; i < call.Count; i++)
        {
            int more = call.Count - 1 - i;
            if (adds && call[i].SequenceEqual("*"u8)) break;
            if (more > 0 && (call.IsKeyword(i, "MAXLEN"u8) || call.IsKeyword(i, "MINID"u8)))
            {
                if (!arguments.TryStrategy(call, ref i)) return false;
            }
            else if (more > 0 && call.IsKeyword(i, "LIMIT"u8))
            {
                if (!call.TryLong(++i, out arguments.Trim.Limit)) return false;
                if (arguments.Trim.Limit < 0) return Refuse(call, ErrorReplies.NegativeTrimLimit);
                arguments._limitGiven = true;
            }
            else if (arguments.Policy == StreamReferencePolicy.NotGiven
                && StreamReferences.PolicyOf(call, i) is var policy and not StreamReferencePolicy.NotGiven)
            {
                arguments.Policy = policy;
            }
            else if (adds && call.IsKeyword(i, "NOMKSTREAM"u8))
            {
                arguments.NeedsStream = true;
            }
            else if (adds && IdempotenceArguments(call, i) is var values and > 0 && more >= values)
            {
                if (!arguments.TryIdempotence(call, i, values)) return false;
                i += values;
            }
            else if (adds)
            {
                if (!StreamIdText.TryParse(call[i], 0, allowsNoSeq: true, out StreamId id, out bool hasSeq))
                    return Refuse(call, ErrorReplies.InvalidStreamId);
                if (arguments.IdempotenceAt != 0 && call.Db.Expired != ExpiredKeys.Ignore)
                    return Refuse(call, StreamCallErrors.IdempotenceWithId);
                (arguments.Id, arguments.HasId, arguments.HasSeq) = (id, true, hasSeq);
                break;
            }
            else return Refuse(call, ErrorReplies.Syntax);
        }

        arguments.IdAt = i;
        return arguments.TryLimit(call, adds);
    }

    private static int IdempotenceArguments(in CommandContext call, int at) =>
        call.IsKeyword(at, "IDMP"u8) ? 2 : call.IsKeyword(at, "IDMPAUTO"u8) ? 1 : 0;

    private bool TryIdempotence(in CommandContext call, int at, int values)
    {
        if (IdempotenceAt != 0) return Refuse(call, StreamCallErrors.IdempotenceTwice);
        if (call[at + 1].IsEmpty)
            return Refuse(call, values == 1 ? StreamCallErrors.EmptyProducerOfAuto : StreamCallErrors.EmptyProducerOfIdmp);
        if (call[at + values].IsEmpty) return Refuse(call, StreamCallErrors.EmptyNameOfIdmp);
        (IdempotenceAt, IdempotenceCount) = (at, 1 + values);
        return true;
    }

    private bool TryStrategy(in CommandContext call, ref int i)
    {
        if (HasTrim) return Refuse(call, ErrorReplies.TwoTrimStrategies);
        Trim.ByMinId = call.IsKeyword(i, "MINID"u8);
        if (call.Count - 1 - i >= 2)
        {
            Trim.IsApproximate = call[i + 1].SequenceEqual("~"u8);
            if (Trim.IsApproximate || call[i + 1].SequenceEqual("="u8)) i++;
        }

        i++;
        if (Trim.ByMinId)
        {
            if (!StreamIdText.TryId(call, i, out Trim.MinId)) return false;
        }
        else
        {
            if (!call.TryLong(i, out Trim.MaxLength)) return false;
            if (Trim.MaxLength < 0) return Refuse(call, ErrorReplies.NegativeMaxLength);
        }

        HasTrim = true;
        ThresholdAt = i;
        return true;
    }

    private bool TryLimit(in CommandContext call, bool adds)
    {
        if (Trim.Limit != 0 && !HasTrim) return Refuse(call, ErrorReplies.LimitWithoutTrim);
        if (!adds && !HasTrim) return Refuse(call, ErrorReplies.TrimWithoutStrategy);
        if (call.Db.Expired == ExpiredKeys.Ignore)
        {
            // A primary propagates exact trims.
            Trim.Limit = 0;
        }
        else if (_limitGiven)
        {
            if (!Trim.IsApproximate) return Refuse(call, ErrorReplies.LimitOfExactTrim);
        }
        else if (Trim.IsApproximate)
        {
            long entries = call.Services.Options.StreamNodeMaxEntries;
            Trim.Limit = entries <= 0
                ? DefaultLimit
                : Math.Min(MaxDefaultLimit, entries > MaxDefaultLimit ? entries : NodesPerTrim * entries);
        }

        return true;
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
