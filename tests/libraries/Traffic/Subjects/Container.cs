using System;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>
/// How a data type holds ids. Hashes and sorted sets count the additions of each id, so that a command which is applied twice shows.
/// </summary>
/// <param name="Name">The type.</param>
/// <param name="Model">Whether it keeps an order.</param>
/// <param name="Add">The command that adds an id, given the key, the id and a value that carries it.</param>
/// <param name="Added">Checks the reply of that command, and returns the new size if the reply has it.</param>
/// <param name="Fetch">The command that reads a key.</param>
/// <param name="Ids">The ids in the reply of that command.</param>
internal sealed record Container(string Name, KeyModel Model, Func<string, long, string, string[]> Add, Func<Reply, long?> Added,
    Func<string, string[]> Fetch, Func<Reply, long[]> Ids)
{
    private const int IdWidth = 10;

    public static Container Text { get; } = new("string", KeyModel.List,
        static (key, id, _) => ["APPEND", key, $"{id}".PadLeft(IdWidth)],
        static reply => reply.Number % IdWidth == 0 ? reply.Number / IdWidth : throw reply.Unexpected($"a multiple of {IdWidth}"),
        static key => ["GET", key], TextIds);

    public static Container List { get; } = new("list", KeyModel.List, static (key, _, value) => ["RPUSH", key, value],
        static reply => reply.Number, static key => ["LRANGE", key, "0", "-1"], PlainIds);

    public static Container Stream { get; } = new("stream", KeyModel.List, static (key, _, value) => ["XADD", key, "*", "id", value],
        static reply => reply.Bulk.Contains('-') ? null : throw reply.Unexpected("the id of an entry"),
        static key => ["XRANGE", key, "-", "+"],
        static reply => [.. reply.Elements.Select(static entry => Values.Decode(entry.Tuple(2)[1].Tuple(2)[1]))]);

    public static Container SparseArray { get; } = new("array", KeyModel.List, static (key, _, value) => ["ARINSERT", key, value],
        static reply => reply.Number + 1, static key => ["ARLASTITEMS", key, "1000000"], PlainIds);

    public static Container VectorSet { get; } = new("vectorset", KeyModel.Set,
        static (key, id, value) => ["VADD", key, "VALUES", "3", $"{id % 7}", $"{id % 11}", "1", value], AddedOnce,
        static key => ["VRANGE", key, "-", "+"], PlainIds);

    public static Container[] All { get; } =
    [
        Text, List, Stream,
        new("set", KeyModel.Set, static (key, _, value) => ["SADD", key, value], AddedOnce, static key => ["SMEMBERS", key], PlainIds),
        new("hash", KeyModel.Set, static (key, _, value) => ["HINCRBY", key, value, "1"], AddedOnce, static key => ["HGETALL", key],
            CountedIds),
        new("zset", KeyModel.Set, static (key, _, value) => ["ZINCRBY", key, "1", value], AddedOnce,
            static key => ["ZRANGE", key, "0", "-1", "WITHSCORES"], CountedIds),
    ];

    /// <summary>A JSON object whose names are the values. A merge also creates the key.</summary>
    public static Container Document { get; } = new("json", KeyModel.Set,
        static (key, id, value) => ["JSON.MERGE", key, "$", $"{{\"{value}\":[{id}]}}"],
        static reply => reply.Text == "OK" ? null : throw reply.Unexpected("OK"),
        static key => ["JSON.OBJKEYS", key], static reply => reply.IsNull ? [] : PlainIds(reply));

    private static long? AddedOnce(Reply reply)
    {
        reply.Expect("1");
        return null;
    }

    private static long[] PlainIds(Reply reply) => Array.ConvertAll(reply.Elements, Values.Decode);

    private static long[] TextIds(Reply reply)
    {
        if (reply.IsNull) return [];
        if (reply.Bulk.Length % IdWidth != 0) throw reply.Unexpected($"a multiple of {IdWidth} bytes");
        return [.. reply.Bulk.Chunk(IdWidth).Select(static id => Values.Decode(new Reply('$', new string(id).TrimStart(' '))))];
    }

    private static long[] CountedIds(Reply reply) =>
    [
        .. reply.Elements.Chunk(2).SelectMany(pair => pair is [Reply member, { Number: > 0 and long count }]
            ? Enumerable.Repeat(Values.Decode(member), count > 1 ? 2 : 1)
            : throw reply.Unexpected("members with their counts")),
    ];
}
