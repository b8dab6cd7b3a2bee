using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>Prints the stream of changes as lines of JSON: from now on until interrupted, or from a time up to now.</summary>
public sealed class ChangesMode(Connection connection, CliOptions options, ToolConsole console)
{
    private const int RetryMs = 200;

    private readonly ReplyFormatter _formatter = new(options.ElementDelimiter, options.ReplyDelimiter);
    private readonly HashSet<(string Command, string Database)> _flushes = [];
    private long _flushStamp;
    private long? _keySlot;

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        if (StartOf(options.Since) is not { } position) return Fail($"--since takes oldest, a position, or {TimeText.Forms}");
        Reply info = connection.Call("INFO", "changes");
        if (info.IsError) return Fail(info.Text);
        if (InfoText.Field(info.Text, "changes_stream") is not { } name)
        {
            CommandText commands = options.Credentials.Machine is null ? CommandText.Plain : CommandText.Verbs;
            return Fail($"The log of changes is off. To switch it on: {commands.Tool("changes HOST:PORT on")}");
        }

        // The node knows the key groups.
        if (options.Pattern is { } key && Glob.LiteralLength(key) == key.Length
            && connection.Call(["CLUSTER"u8.ToArray(), "KEYSLOT"u8.ToArray(), key]) is { IsError: false } slot) _keySlot = slot.Integer;

        var stream = new ChangeStream(name, Call);
        return options.Since is null ? Follow(stream, position) : LookBack(stream, position);
    }

    private static bool IsPosition(string text) =>
        text.Split('-') is [var stamp, var number] && ulong.TryParse(stamp, out _) && ulong.TryParse(number, out _);

    private static long StampOf(string position) => long.Parse(position.Split('-')[0], CultureInfo.InvariantCulture);

    private static IEnumerable<(string Name, Reply Value)> FieldsOf(Reply entry) =>
        entry.Elements[1].Elements.Chunk(2).Select(static pair => (pair[0].Text, pair[1]));

    private static bool IsKey((string Name, Reply Value) field) => field.Name.StartsWith("key", StringComparison.Ordinal);

    private string? StartOf(string? since)
    {
        if (since is null or "oldest") return since is null ? "$" : "0";
        if (IsPosition(since)) return since;
        if (TimeText.UnixMsOf(since) is not { } unixMs) return null;
        console.WriteError($"Changes since {TimeText.Of(unixMs)}\n");
        return $"{unixMs}-0";
    }

    private int Follow(ChangeStream stream, string position)
    {
        while (true)
        {
            Reply reply = stream.Read(position, blockMs: 1000);
            if (reply.IsError) return Fail(reply.Text);
            position = PrintPage(reply.Elements) ?? position;
        }
    }

    private int LookBack(ChangeStream stream, string position)
    {
        foreach ((int index, Reply page) in stream.UntilNow($"({position}").Index())
        {
            // Who names a position goes on from there, and must not miss a change. A time is only a guess at how far to look.
            bool isGuess = index == 0 && position != "0" && !IsPosition(options.Since!);
            if (isGuess && page.IsError && page.Text.Split(" The oldest position is ") is [_, var oldest])
            {
                console.WriteError($"The log reaches back only to {TimeText.Of(StampOf(oldest) + 1)}, so earlier changes are missing.\n");
                return LookBack(stream, "0");
            }

            if (page.IsError) return Fail(page.Text);
            PrintPage(page.Elements);
        }

        return 0;
    }

    private Reply Call(params string[] command)
    {
        for (; ; Thread.Sleep(RetryMs))
        {
            Reply reply = connection.Call(command);
            if (!reply.IsError || !reply.StartsWith("TRYAGAIN"u8)) return reply;
            console.WriteError($"{reply.Text}\n");
        }
    }

    // Returns the last position; null if there is none.
    private string? PrintPage(IReadOnlyList<Reply> entries)
    {
        foreach (Reply entry in entries.Where(IsWanted)) Print(entry);
        console.Flush();
        return entries.Count == 0 ? null : entries[^1].Elements[0].Text;
    }

    // A flush deletes keys of any pattern. Of its entries for all slots, one is enough: that of the key, or the first of each stamp,
    // since each shard is flushed by itself.
    private bool IsWanted(Reply entry)
    {
        (string Name, Reply Value)[] fields = [.. FieldsOf(entry)];
        if (fields[0].Value.Text == "progress") return false;
        if (options.Pattern is not { } pattern) return true;
        if (!fields[2].Value.StartsWith("flush"u8)) return fields.Any(field => IsKey(field) && Glob.Matches(pattern, field.Value.Bytes));
        if (fields is not [.., ("slot", var flushed)]) return true;
        if (_keySlot is { } slot) return flushed.Text == $"{slot}";
        long stamp = StampOf(entry.Elements[0].Text);
        if (stamp != _flushStamp) _flushes.Clear();
        _flushStamp = stamp;
        return _flushes.Add((fields[2].Value.Text, fields[1].Value.Text));
    }

    private void Print(Reply entry)
    {
        static Reply Text(string text) => Reply.Scalar(ReplyKind.Bulk, text);
        List<Reply> pairs = [Text("id"), entry.Elements[0], Text("time"), Text(TimeText.Of(StampOf(entry.Elements[0].Text)))];
        foreach ((string name, Reply value) in FieldsOf(entry).Where(static field => !IsKey(field)))
            pairs.AddRange(Text(name), name is "db" or "slot" ? Reply.Number(CNumber.Integer(value.Text)) : value);
        pairs.AddRange(Text("keys"), Reply.Aggregate(ReplyKind.Array, [.. FieldsOf(entry).Where(IsKey).Select(static key => key.Value)]));
        console.Write(_formatter.Format(Reply.Aggregate(ReplyKind.Map, pairs), OutputMode.Json, verbatim: false).Bytes);
    }

    private int Fail(string text)
    {
        console.WriteError($"{text}\n");
        return 1;
    }
}
