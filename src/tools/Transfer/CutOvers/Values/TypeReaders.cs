using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>A type with a scan command, whose reply has <paramref name="stride"/> elements for each member.</summary>
internal abstract class MemberReader(SourceKey key, string scanCommand, int stride) : PartReader(key)
{
    public override IEnumerable<byte[][]> Scan(AskSide source, long length, int count)
    {
        for (string? cursor = null; cursor != "0";)
        {
            if (source(Question(scanCommand, $"{cursor ?? "0"} COUNT {count}"))[0].Elements is not [var next, var page]) yield break;
            cursor = next.Text;
            yield return [.. page.Elements.Where((_, index) => index % stride == 0).Select(static name => name.Bytes)];
        }
    }

    // An argument that is no member is absent on both sides.
    protected static IEnumerable<byte[]> ArgumentsOf(SourceCommand write) => write.Arguments.Skip(2);
}

internal sealed class SetReader(SourceKey key) : MemberReader(key, "SSCAN", stride: 1)
{
    public override string LengthCommand => "SCARD";

    public override Reply[] Read(AskSide side, byte[][] names) => Each(side(Key.Command("SMISMEMBER", names))[0], names);

    public override IEnumerable<byte[]>? NamesIn(SourceCommand write) =>
        write.Name is "SADD" or "SREM" or "SMOVE" ? ArgumentsOf(write) : null;
}

internal sealed class SortedSetReader(SourceKey key) : MemberReader(key, "ZSCAN", stride: 2)
{
    public override string LengthCommand => "ZCARD";

    public override Reply[] Read(AskSide side, byte[][] names) => Each(side(Key.Command("ZMSCORE", names))[0], names);

    public override IEnumerable<byte[]>? NamesIn(SourceCommand write) => write.Name switch
    {
        "ZADD" or "ZINCRBY" or "ZREM" or "GEOADD" => ArgumentsOf(write),
        "ZPOPMIN" or "ZPOPMAX" or "ZREMRANGEBYSCORE" or "ZREMRANGEBYRANK" or "ZREMRANGEBYLEX" => [],
        _ => null,
    };

    public override Reply[] Summarize(AskSide side) =>
        side(Key.Command(LengthCommand), Question("ZRANGE", "0 0"), Question("ZRANGE", "-1 -1"));

    // Versions print a score with different digits.
    public override bool AreEqual(Reply one, Reply other) =>
        AreSame(one, other) || (ScoreIn(one) is { } score && score == ScoreIn(other));

    private static double? ScoreIn(Reply reply) =>
        double.TryParse(reply.Bytes, NumberStyles.Float, CultureInfo.InvariantCulture, out double score) ? score : null;
}

internal sealed class HashReader(SourceKey key, bool hasFieldDeadlines) : MemberReader(key, "HSCAN", stride: 2)
{
    private static readonly Reply NoDeadline = Reply.Number(-1);

    public override string LengthCommand => "HLEN";

    // The cluster keeps an expired field until the source deletes it.
    public override Reply[] Read(AskSide side, byte[][] names)
    {
        if (!hasFieldDeadlines) return Each(side(Key.Command("HMGET", names))[0], names);
        Reply[] replies = side(
            Key.Command("HMGET", names), Key.Command("HPEXPIRETIME", [.. SourceCommand.Words($"FIELDS {names.Length}"), .. names]));
        long nowMs = Ambient.UnixMs;
        return [.. Each(replies[0], names).Zip(Each(replies[1], names), (value, deadline) =>
            value.IsNull || (deadline.Integer >= 0 && deadline.Integer < nowMs) ? Reply.Null()
            : Joined(value, deadline.Integer < 0 ? NoDeadline : deadline))];
    }

    public override IEnumerable<byte[]>? NamesIn(SourceCommand write) => write.Name switch
    {
        "HSET" or "HMSET" or "HSETNX" => ArgumentsOf(write).Where(static (_, index) => index % 2 == 0),
        "HINCRBY" or "HINCRBYFLOAT" or "HDEL" or "HGETDEL" or "HGETEX" or "HSETEX" or "HPEXPIREAT" or "HPERSIST" => ArgumentsOf(write),
        _ => null,
    };
}

/// <summary>A group's pending entries are compared by their first and last id, and their number for each consumer.</summary>
internal sealed class EntryReader(SourceKey key) : PartReader(key)
{
    public override string LengthCommand => "XLEN";

    // Entries that are added meanwhile are among the changes.
    public override IEnumerable<byte[][]> Scan(AskSide source, long length, int count)
    {
        for ((string first, long left) = ("-", length); left > 0; left -= count)
        {
            IReadOnlyList<Reply> entries = source(Question("XRANGE", $"{first} + COUNT {count}"))[0].Elements;
            if (entries.Count == 0) yield break;
            first = $"({entries[^1].Elements[0].Text}";
            yield return [.. entries.Select(static entry => entry.Elements[0].Bytes)];
        }
    }

    public override Reply[] Read(AskSide side, byte[][] names) => side(Array.ConvertAll(names, id => Key.Command("XRANGE", id, id)));

    public override IEnumerable<byte[]>? NamesIn(SourceCommand write) => write.Name switch
    {
        "XADD" or "XDEL" or "XDELEX" or "XACKDEL" => write.Arguments.Skip(2).Where(IsId),
        "XTRIM" or "XACK" or "XCLAIM" or "XGROUP" or "XSETID" or "XNACK" or "XREADGROUP" => [],
        _ => null,
    };

    public override Reply[] Summarize(AskSide side)
    {
        Reply[] infos = side(Info("STREAM"), Info("GROUPS"));
        Reply[] groups = [.. infos[1].Elements.Select(static group => Fields(group, "name", "last-delivered-id"))];
        return
        [
            Fields(infos[0], "length", "last-generated-id", "first-entry"),
            Joined(groups),
            .. side(Array.ConvertAll(groups, group => Key.Command("XPENDING", group.Elements[0].Bytes))),
        ];
    }

    private static Reply Fields(Reply map, params string[] names) => Joined(names.Select(name => map.Find(name) ?? Reply.Null()));

    private static bool IsId(byte[] argument) => argument.AsSpan().IndexOf((byte)'-') is > 0 and int dash
        && IsNumber(argument.AsSpan(0, dash)) && IsNumber(argument.AsSpan(dash + 1));

    private static bool IsNumber(ReadOnlySpan<byte> text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    private SourceCommand Info(string subject) => new(Key.Database, [.. SourceCommand.Words($"XINFO {subject}"), Key.Name]);
}

/// <summary>A string or a list. A name has the first and the last index of a range.</summary>
internal sealed class RangeReader(SourceKey key, string lengthCommand, string rangeCommand) : PartReader(key)
{
    public override string LengthCommand => lengthCommand;

    public override IEnumerable<byte[][]> Scan(AskSide source, long length, int count)
    {
        for (long first = 0; first < length; first += count) yield return [SourceCommand.Word($"{first} {first + count - 1}")];
    }

    public override Reply[] Read(AskSide side, byte[][] names) =>
        side(Array.ConvertAll(names, range => Question(rangeCommand, Encoding.ASCII.GetString(range))));
}
