using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Hexad.Engine.Tests.Growth;

/// <summary>
/// The commands that build a value of a given size, for each type, with contents that do not compress. bench/Growth uses them too.
/// </summary>
/// <param name="key">The key of the value.</param>
/// <param name="elementBytes">The size of a member, a field's value or an entry. A vector has 16 times that.</param>
internal sealed class LargeValues(string key, int elementBytes)
{
    private const int Megabyte = 1024 * 1024, BytesPerCall = 64 * 1024, BytesPerPage = 4096, Depth = 64;

    private static readonly byte[] Letters = RandomLetters();
    private static readonly byte[] Floats = MemoryMarshal.AsBytes([.. Letters.Take(Megabyte).Select(static b => b - 109.5f)]).ToArray();

    /// <summary>The types by the names that TYPE returns, and the largest size that is built of each.</summary>
    public static IReadOnlyList<(string Type, long MaxBytes)> Types { get; } =
    [
        ("string", 512L * Megabyte), ("list", long.MaxValue), ("set", long.MaxValue), ("zset", long.MaxValue), ("hash", long.MaxValue),
        ("stream", long.MaxValue), ("ReJSON-RL", 470L * Megabyte), ("MBbloom--", 1000L * Megabyte), ("MBbloomCF", 1000L * Megabyte),
        ("CMSk-TYPE", 1000L * Megabyte), ("TopK-TYPE", 1000L * Megabyte), ("TDIS-TYPE", 90L * Megabyte), ("vectorset", long.MaxValue),
        ("array", long.MaxValue), ("TSDB-TYPE", long.MaxValue), ("trietype0", long.MaxValue),
    ];

    /// <summary>The size of a vector in <see cref="Build"/>.</summary>
    public int VectorBytes => Math.Min(16 * elementBytes, BytesPerCall);

    /// <summary>Whether the size of an element matters for a value of this type.</summary>
    public static bool HasElements(string type) =>
        type is "list" or "set" or "zset" or "hash" or "array" or "stream" or "ReJSON-RL" or "vectorset" or "trietype0";

    /// <summary>The commands for a value of about this many bytes.</summary>
    public IEnumerable<byte[][]> Build(string type, long bytes) => type switch
    {
        "string" => Chunks(bytes, (_, chunk) => Call("APPEND", key, chunk)),
        "list" => Batches(bytes, _ => ["RPUSH", key], i => [Element(i)]),
        "set" => Batches(bytes, _ => ["SADD", key], i => [Element(i)]),
        "zset" => Batches(bytes, _ => ["ZADD", key], i => [i, Element(i)]),
        "hash" => Batches(bytes, _ => ["HSET", key], i => [$"f{i}", Element(i)]),
        "array" => Batches(bytes, first => ["ARSET", key, first], i => [Element(i)]),
        "stream" => Each(bytes / elementBytes, i => Call("XADD", key, $"{i + 1}-0", "f", Element(i)))
            .Append(Call("XGROUP", "CREATE", key, "g", 0)),
        "ReJSON-RL" => Batches(bytes, _ => ["JSON.ARRAPPEND", key, "$"], i => [(byte[])[(byte)'"', .. Element(i), (byte)'"']])
            .Prepend(Call("JSON.SET", key, "$", "[]")),
        "trietype0" => Each(bytes / elementBytes, i => Call("FT.SUGADD", key, i, 1, "PAYLOAD", Element(i))),
        "vectorset" => Each(bytes / VectorBytes, i => Call("VADD", key, "FP32", Vector(i), $"e{i}", "NOQUANT", "EF", 4, "M", 4)),
        "MBbloom--" => Chunks(bytes * 9 / 10, (end, chunk) => Call("BF.LOADCHUNK", key, 1 + end, chunk))
            .Prepend(Call("BF.RESERVE", key, "0.01", bytes * 100 / 138)),
        "MBbloomCF" => Cuckoo(bytes),
        "CMSk-TYPE" => Each(bytes / BytesPerPage / 8, i => Call("CMS.INCRBY", key, i, 1))
            .Prepend(Call("CMS.INITBYDIM", key, bytes / 4 / Depth, Depth)),
        "TopK-TYPE" => Each(bytes / BytesPerPage / 8, i => Call("TOPK.ADD", key, i))
            .Prepend(Call("TOPK.RESERVE", key, 10, bytes / 8 / Depth, Depth, "0.9")),
        "TSDB-TYPE" => Each(bytes / 11 / 1000, i => Call(["TS.MADD", .. Enumerable.Range(0, 1000).SelectMany(j => Noise(i * 1000 + j))]))
            .Prepend(Call("TS.CREATE", key, "LABELS", "a", 1)),
        "TDIS-TYPE" => Digest(bytes / 16),
        _ => throw new ArgumentOutOfRangeException(nameof(type), $"There are no commands that build a large value of type {type}"),
    };

    /// <summary>The element with this number; all are different.</summary>
    public byte[] Element(long number)
    {
        byte[] element = Letters.AsSpan((int)(number * elementBytes % Megabyte), elementBytes).ToArray();
        Encoding.ASCII.GetBytes(number.ToString("x7", CultureInfo.InvariantCulture)).CopyTo(element, 0);
        return element;
    }

    /// <summary>The vector with this number.</summary>
    public byte[] Vector(long number) => Floats.AsSpan((int)(number * 7919 % (Megabyte - BytesPerCall)) * 4, VectorBytes).ToArray();

    /// <summary>A command of bytes, texts and numbers.</summary>
    public static byte[][] Call(params object[] arguments) => Array.ConvertAll(arguments, static argument =>
        argument as byte[] ?? Encoding.Latin1.GetBytes(Convert.ToString(argument, CultureInfo.InvariantCulture)!));

    // A sample of about 11 bytes.
    private object[] Noise(long number) => [key, (number << 32) + (long)(Math.Abs(Math.Sin(number)) * 4e9), Math.Tan(number)];

    // The number of buckets is a power of two, so their size makes up the rest.
    private IEnumerable<byte[][]> Cuckoo(long bytes)
    {
        long buckets = 1L << BitOperations.Log2((ulong)bytes / 128), bucketBytes = bytes / buckets;
        return Chunks(buckets * bucketBytes, (end, chunk) => Call("CF.LOADCHUNK", key, 1 + end, chunk))
            .Prepend(Call("CF.RESERVE", key, buckets * bucketBytes, "BUCKETSIZE", bucketBytes));
    }

    // A digest keeps up to six times its compression in single observations.
    private IEnumerable<byte[][]> Digest(long observations)
    {
        const int PerCall = 1000;
        return Each(observations / PerCall, i =>
                Call(["TDIGEST.ADD", key, .. Enumerable.Range(0, PerCall).Select(j => (object)((i * PerCall + j) * 7919 % 10_000_019))]))
            .Prepend(Call("TDIGEST.CREATE", key, "COMPRESSION", observations / 6 + 1));
    }

    private IEnumerable<byte[][]> Batches(long bytes, Func<long, object[]> head, Func<long, object[]> item)
    {
        long count = Math.Max(1, bytes / elementBytes), perCall = Math.Max(1, BytesPerCall / elementBytes);
        for (long first = 0; first < count; first += perCall)
        {
            List<object> arguments = [.. head(first)];
            for (long i = first; i < Math.Min(count, first + perCall); i++) arguments.AddRange(item(i));
            yield return Call([.. arguments]);
        }
    }

    private static IEnumerable<byte[][]> Chunks(long bytes, Func<long, byte[], byte[][]> call) => Each(bytes / BytesPerCall,
        i => call((i + 1) * BytesPerCall, Letters.AsSpan((int)(i * (BytesPerCall + 1) % Megabyte), BytesPerCall).ToArray()));

    private static IEnumerable<byte[][]> Each(long count, Func<long, byte[][]> call)
    {
        for (long i = 0; i < count; i++) yield return call(i);
    }

    private static byte[] RandomLetters()
    {
        var random = new Random(1);
        byte[] letters = new byte[2 * Megabyte];
        for (int i = 0; i < letters.Length; i++) letters[i] = (byte)random.Next('a', 'z' + 1);
        return letters;
    }
}
