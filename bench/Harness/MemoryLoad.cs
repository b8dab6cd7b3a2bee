using System.Threading;

namespace Hexad.Bench.Harness;

/// <summary>A case: the size of the data, and the call that adds an element. It counts keys if there are several, else elements.</summary>
public sealed record MemoryCase(string Name, int Keys, int Elements, string Call, string Scope = "each-key");

/// <summary>The memory per key or element.</summary>
public sealed record MemorySample(string Case, string Server, double BytesEach);

/// <summary>Fills new servers and measures their memory.</summary>
public static class MemoryRun
{
    private const int Million = 1_000_000, Many = 200_000;
    private const string Each = "each-element";

    /// <summary>The cases.</summary>
    public static MemoryCase[] Cases { get; } =
    [
        new("key of 16 bytes with a value of 32", 3 * Million, 32, "SET $k $v"),
        new("key of 16 bytes with a value of 32 that expires", Million, 32, "SET $k $v EX 100000"),
        new("key of 16 bytes with a counter", Million, 1, "INCRBY $k $n"),
        new("key of 16 bytes with a value of 1000", Many, 1000, "SET $k $v"),
        new("hash of 8 fields", Many, 8, "HSET $k (8x field:$E value-$D )"),
        new("list of 8 elements", Many, 8, "RPUSH $k (8x $M )"),
        new("set of 8 members", Many, 8, "SADD $k (8x $M )"),
        new("set of 8 integers", Many, 8, "SADD $k (8x 1$D )"),
        new("sorted set of 8 members", Many, 8, "ZADD $k (8x 1$D $M )"),
        new("stream of 8 entries", Many / 4, 8, "XADD $k $e-1 field value-$d", Each),
        new("field of a large hash", 1, Million, "HSET $k $m value-$d", Each),
        new("field of a large hash that expires", 1, Million, "HSETEX $k EX 100000 FIELDS 1 $m value-$d", Each),
        new("element of a large list", 1, Million, "RPUSH $k $m", Each),
        new("member of a large set", 1, Million, "SADD $k $m", Each),
        new("integer of a large set", 1, Million, "SADD $k $e", Each),
        new("member of a large sorted set", 1, Million, "ZADD $k $f $m", Each),
        new("entry of a large stream", 1, Million, "XADD $k $e-1 field value-$d", Each),
        new("element of a large array", 1, Million, "ARSET $k $e $m", Each),
    ];

    /// <summary>Fills a new server; null if it lacks the command.</summary>
    public static MemorySample? Run(MemoryCase memory, ServerUnderTest fresh)
    {
        var step = new FillStep(memory.Scope, new CallTemplate(memory.Call));
        if (!fresh.Knows(step.Calls)) return null;

        // First add and remove a little, so that the memory of code and buffers is not counted.
        Stage.Fill([fresh], step, new DataSize("", int.Min(memory.Keys, 1000), int.Min(memory.Elements, 1000)), new Requests());
        fresh.Call("FLUSHALL", "SYNC");
        long before = fresh.ResidentBytes();
        Stage.Fill([fresh], step, new DataSize("", memory.Keys, memory.Elements), new Requests());

        // Servers finish resizing their tables and return memory when they are idle.
        Thread.Sleep(250);
        long count = memory.Keys > 1 ? memory.Keys : memory.Elements;
        return new MemorySample(memory.Name, fresh.Command.Name, (fresh.ResidentBytes() - before) / (double)count);
    }
}
