using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Benchmark;

/// <summary>
/// A test: its title and the bytes of its request, with the positions of random numbers and hash tags.
/// </summary>
public sealed class Workload
{
    private const string RandomMark = "__rand_int__";
    private const string DataMark = "__data__";
    private const string TagMark = "{tag}";
    private readonly byte[] _request;

    private Workload(string title, byte[] request)
    {
        Title = title;
        _request = request;
        RandomPositions = Positions(request, RandomMark);
        TagPositions = Positions(request, TagMark);
    }

    /// <summary>The title in the report.</summary>
    public string Title { get; }

    /// <summary>The request, encoded.</summary>
    public ReadOnlySpan<byte> Request => _request;

    /// <summary>The positions of random numbers with 12 digits.</summary>
    public int[] RandomPositions { get; }

    /// <summary>The positions of "{tag}", which is replaced with a hash tag of the same length.</summary>
    public int[] TagPositions { get; }

    /// <summary>Creates a test with a command of the user, in which <c>__data__</c> stands for a value.</summary>
    public static Workload OfCommand(IReadOnlyList<byte[]> arguments, byte[] value)
    {
        string title = string.Join(' ', arguments.Select(Encoding.Latin1.GetString));
        return Of(title, [.. arguments.Select(argument => WithData(argument, value))]);
    }

    /// <summary>Creates a test with one command.</summary>
    public static Workload Of(string title, params byte[][] arguments)
    {
        var bytes = new List<byte>();
        bytes.AddRange(Encoding.ASCII.GetBytes($"*{arguments.Length}\r\n"));
        foreach (byte[] argument in arguments)
        {
            bytes.AddRange(Encoding.ASCII.GetBytes($"${argument.Length}\r\n"));
            bytes.AddRange(argument);
            bytes.AddRange("\r\n"u8);
        }

        return new Workload(title, [.. bytes]);
    }

    /// <summary>Whether a name selects any of the standard tests.</summary>
    public static bool IsStandard(string name) =>
        Standard(new HashSet<string>(StringComparer.OrdinalIgnoreCase) { name }, [], cluster: false).Count > 0;

    /// <summary>The standard tests with these names, or all if there are no names, in the order in which they run.</summary>
    public static List<Workload> Standard(IReadOnlySet<string> names, byte[] value, bool cluster, bool randomKeys = true)
    {
        string tag = cluster ? ":{tag}" : "";
        var chosen = new List<Workload>();
        Inline("PING_INLINE", ["ping_inline", "ping"], "PING\r\n");
        Command("PING_MBULK", ["ping_mbulk", "ping"], "PING");
        Command("SET", ["set"], "SET", $"key{tag}:{RandomMark}", value);
        Command("GET", ["get"], "GET", $"key{tag}:{RandomMark}");
        Command("INCR", ["incr"], "INCR", $"counter{tag}:{RandomMark}");
        Command("LPUSH", ["lpush"], "LPUSH", "mylist" + tag, value);
        Command("RPUSH", ["rpush"], "RPUSH", "mylist" + tag, value);
        Command("LPOP", ["lpop"], "LPOP", "mylist" + tag);
        Command("RPOP", ["rpop"], "RPOP", "mylist" + tag);
        Command("SADD", ["sadd"], "SADD", "myset" + tag, $"element:{RandomMark}");
        Command("HSET", ["hset"], "HSET", "myhash" + tag, $"element:{RandomMark}", value);
        Command("SPOP", ["spop"], "SPOP", "myset" + tag);
        Command("ZADD", ["zadd"], "ZADD", "myzset" + tag, randomKeys ? RandomMark : "0", $"element:{RandomMark}");
        Command("ZPOPMIN", ["zpopmin"], "ZPOPMIN", "myzset" + tag);
        string[] ranges = ["lrange", "lrange_100", "lrange_300", "lrange_500", "lrange_600"];
        Command("LPUSH (needed to benchmark LRANGE)", ranges, "LPUSH", "mylist" + tag, value);
        foreach (int count in (int[])[100, 300, 500, 600])
            Command($"LRANGE_{count} (first {count} elements)", ["lrange", $"lrange_{count}"], "LRANGE", "mylist" + tag, "0",
                (count - 1).ToString());
        var pairs = new List<object> { "MSET" };
        for (int i = 0; i < 10; i++)
        {
            pairs.Add($"key{tag}:{RandomMark}");
            pairs.Add(value);
        }

        Command("MSET (10 keys)", ["mset"], [.. pairs]);
        Command("XADD", ["xadd"], "XADD", "mystream" + tag, "*", "myfield", value);
        return chosen;

        void Command(string title, string[] known, params object[] arguments)
        {
            if (Wanted(known)) chosen.Add(Of(title, Bytes(arguments)));
        }

        void Inline(string title, string[] known, string line)
        {
            if (Wanted(known)) chosen.Add(new Workload(title, Encoding.ASCII.GetBytes(line)));
        }

        bool Wanted(string[] known) => names.Count == 0 || Array.Exists(known, names.Contains);
    }

    /// <summary>Writes a number with 12 digits at a position.</summary>
    public static void PutNumber(Span<byte> request, int position, long number)
    {
        for (int i = RandomMark.Length - 1; i >= 0; i--, number /= 10) request[position + i] = (byte)('0' + number % 10);
    }

    /// <summary>A hash tag for each slot, such as <c>{06S}</c> for slot 0. One that is in a key group is the last choice.</summary>
    public static byte[][] MakeTags(KeyGroups groups)
    {
        var tags = new byte[SlotIndex.Count][];
        int missing = tags.Length;
        Span<byte> inner = stackalloc byte[3];
        for (int n = 0; missing > 0; n++)
        {
            int rest = n;
            for (int i = 0; i < inner.Length; i++, rest /= TagDigits.Length) inner[i] = TagDigits[rest % TagDigits.Length];
            int slot = SlotIndex.Of(inner).Value;
            if (tags[slot] is not null || (n < Math.Pow(TagDigits.Length, inner.Length) && groups.GroupOf(inner) is not null)) continue;
            tags[slot] = [(byte)'{', .. inner, (byte)'}'];
            missing--;
        }

        return tags;
    }

    private static byte[] WithData(byte[] argument, byte[] value)
    {
        byte[] mark = Encoding.ASCII.GetBytes(DataMark);
        var replaced = new ByteText();
        ReadOnlySpan<byte> rest = argument;
        for (int at = rest.IndexOf(mark); at >= 0; at = rest.IndexOf(mark))
        {
            replaced.Add(rest[..at]).Add(value);
            rest = rest[(at + mark.Length)..];
        }

        return replaced.Length == 0 ? argument : [.. replaced.Add(rest).Bytes];
    }

    private static ReadOnlySpan<byte> TagDigits => "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8;

    private static byte[][] Bytes(object[] arguments) =>
        Array.ConvertAll(arguments, argument => argument as byte[] ?? Encoding.ASCII.GetBytes((string)argument));

    private static int[] Positions(ReadOnlySpan<byte> request, string mark)
    {
        byte[] wanted = Encoding.ASCII.GetBytes(mark);
        var positions = new List<int>();
        for (int at = 0; request[at..].IndexOf(wanted) is var next and >= 0; at += next + wanted.Length) positions.Add(at + next);
        return [.. positions];
    }
}
