using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Hexad.Fuzz.Targets;

/// <summary>A target that works on the JSON document under <c>key</c>.</summary>
internal abstract class JsonTarget : NodeTarget
{
    protected static readonly string[] Documents =
    [
        "{\"a\":[1,-2.5e3,true,null,\"text\",{\"a\":[[],{}],\"b\":\"abc 12\"}],"
            + "\"b\":{\"a\":9007199254740993,\"a longer name\":\"\\u00e9\\n\"}}",
        " [0.1, -0, 18446744073709551616, \"\\ud83d\\ude00\\/\", false] ",
        $"{{{string.Join(',', Enumerable.Range(0, 40).Select(static i => $"\"n{i % 37}\":{i}"))}}}",
    ];

    protected static byte[] Call(QuietNode node, string command, params byte[][] arguments) =>
        node.Run([Encoding.ASCII.GetBytes(command), "key"u8.ToArray(), .. arguments]);

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Checks that the document is written as text that reads back as itself, and that its key leaves no memory.</summary>
    protected static void End(QuietNode node)
    {
        if (Replies.Flat(Call(node, "JSON.GET"))[0] is { } text)
        {
            Must(IsJson(text), "what is written is no JSON");
            node.Node.State.Databases.Validate();
            Must(Replies.Is(Call(node, "JSON.SET", Bytes("$"), text), "+OK\r\n"), "what is written is not read");
            Must(Replies.Bulk(Call(node, "JSON.GET")).AsSpan().SequenceEqual(text), "what is written reads as another document");
        }

        Finish(node);
    }

    /// <summary>The judgement of another parser, with the limits of depth and numbers, and without lone surrogates.</summary>
    protected static bool IsJson(byte[] text)
    {
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = 127 });
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.Number && !(reader.TryGetDouble(out double real) && double.IsFinite(real)))
                    return false;
                if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName) reader.GetString();
            }

            return Utf8.IsValid(text);
        }
        catch (Exception refusal) when (refusal is JsonException or InvalidOperationException)
        {
            return false;
        }
    }
}

/// <summary>JSON.SET with any text: it is taken exactly if another parser takes it.</summary>
internal sealed class JsonTextTarget : JsonTarget
{
    public override string Name => "json";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        QuietNode node = Empty(DiceOf([]));
        byte[] text = bytes.ToArray();
        Must(Replies.IsError(Call(node, "JSON.SET", Bytes("$"), text)) != IsJson(text), "another parser judges otherwise");
        End(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds() => Documents.Select(Bytes);
}

/// <summary>RESTORE with any bytes as the CBOR of a document.</summary>
internal sealed class JsonCborTarget : JsonTarget
{
    // The id of "ReJSON-RL" in version 4, and the tag of a string with a length of 32 bits.
    private static readonly byte[] Head = Convert.FromHexString("8145E25238DF912C040580");

    public override string Name => "jsoncbor";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        QuietNode node = Empty(DiceOf([]));
        bool isTaken = Restore(node, Payload(7, [.. Head, .. BitConverter.GetBytes(bytes.Length).Reverse(), .. bytes, 0]));
        Must(isTaken || !bytes.SequenceEqual(OwnSeeds().First()), "a valid document is refused");
        End(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        "a2616183f4f5f669622074686520656e6420", "831bfffffffffffffffff93e00fa3dcccccd",
        "82d8484280ffd84544ffff0100", "84d85544cdcccc3dd85442425ada0001000042c03fd856489a9999999999b93f",
    ]).Select(Convert.FromHexString);
}

/// <summary>Any bytes as a path: reads and writes agree on whether the path is valid.</summary>
internal sealed class JsonPathTarget : JsonTarget
{
    private static readonly string[][] Writes =
    [
        ["JSON.DEL"], ["JSON.CLEAR"], ["JSON.TOGGLE"], ["JSON.SET", "[{\"a\":1}]"], ["JSON.MERGE", "{\"a\":null,\"c\":{\"d\":1}}"],
        ["JSON.NUMMULTBY", "2000"], ["JSON.STRAPPEND", "\"\\t\""], ["JSON.ARRINSERT", "0", "[1]"], ["JSON.ARRPOP", "0"],
        ["JSON.ARRTRIM", "1", "2"],
    ];

    public override string Name => "jsonpath";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        QuietNode node = Empty(DiceOf([]));
        byte[] path = bytes.ToArray();
        Call(node, "JSON.SET", Bytes("$"), Bytes(Documents[0]));
        byte[] types = Call(node, "JSON.RESP", path);
        string[] write = Writes[DiceOf(bytes).Below(Writes.Length)];
        byte[] reply = Call(node, write[0], [path, .. write[1..].Select(Bytes)]);
        Must(IsMalformed(types) == IsMalformed(reply), "a path is valid for one command and not for another");
        if (Replies.IsError(reply))
            Must(Call(node, "JSON.RESP", path).AsSpan().SequenceEqual(types), "a refused write has changed something");
        _ = Replies.Flat(reply);
        End(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        "$..a", "a[5].b", ".b['a longer name',\"a\"]", "$.a[1:-1:2]", "$..*", "$.a[0,-1,0]", "$..[?(@.a>1&&(@.b!=\"x\"||$.a[0]==1.5))]",
        "$..[?@.*==null]", "$..[?(@=~'^(?i)a[b-d]+ \\\\d{1,3}$')]",
    ]).Select(Bytes);

    private static bool IsMalformed(byte[] reply) => reply.AsSpan().StartsWith("-Error occurred"u8);
}

/// <summary>Any text as the regular expression of a filter: in a group, and beside one that matches nothing, it selects the same.</summary>
internal sealed class JsonPatternTarget : JsonTarget
{
    public override string Name => "jsonregex";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        if (!Utf8.IsValid(bytes)) return;
        QuietNode node = Empty(DiceOf([]));
        Call(node, "JSON.SET", Bytes("$"), Bytes("[\"\",\"abc\",\"Abc 12\",\"é\\nx\",\"aaaaaaaaaaaaaaaaaaaaaaaab\"]"));
        string pattern = Encoding.UTF8.GetString(bytes).Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("'", "\\'", StringComparison.Ordinal);
        byte[] alone = Call(node, "JSON.GET", Bytes($"$[?(@=~'{pattern}')]"));
        byte[] grouped = Call(node, "JSON.GET", Bytes($"$[?(@=~'never|(?:{pattern})')]"));
        bool mayBeInvalid = Replies.IsError(alone) || Replies.IsError(grouped) || Replies.Is(alone, "$2\r\n[]\r\n");
        Must(mayBeInvalid || alone.AsSpan().SequenceEqual(grouped), "a pattern selects other strings in a group");
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        "^(a|ab)+c?$", @"(?i)\bABC\s\d{1,2}", @"(?ms)^\p{Ll}.x", "(a*)*b{0,3}?", @"[^[:upper:]\x62-\u{63}]\z", "(?P<name>é|)",
    ]).Select(Bytes);
}
