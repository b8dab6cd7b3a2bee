using System;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>How a JSON write of another server is repeated.</summary>
public enum JsonVerdict : byte
{
    /// <summary>The command has the same result here.</summary>
    Same,

    /// <summary>Other commands of Hexad, which may be none, have its result.</summary>
    Replaced,

    /// <summary>It does the same as several commands of that server, each of which needs a plan.</summary>
    Split,

    /// <summary>Hexad cannot get its result, or cannot know it.</summary>
    Refused,
}

/// <summary>
/// Finds out what a JSON write has done on another server, from the document as it is before the write. Making a plan changes nothing. It
/// relies on the write having succeeded there, since servers propagate no others.
/// </summary>
public sealed class JsonPlan(CommandServices services)
{
    private const int MaxCommandBytes = 1 << 30;

    private readonly CommandEncoder _commands = new();

    public JsonVerdict Verdict { get; private set; }

    /// <summary>The encoded commands of <see cref="JsonVerdict.Replaced"/> and <see cref="JsonVerdict.Split"/>.</summary>
    public ReadOnlySpan<byte> Commands => _commands.Bytes;

    /// <summary>Why the write is refused.</summary>
    public string Reason { get; private set; } = "";

    /// <summary>Whether it is refused because the source has no such command or path, as far as Hexad knows.</summary>
    public bool IsUnknownToSource { get; private set; }

    public static bool IsJsonWrite(CommandRow row) => (row.Flags & Flags.Write) != 0 && (row.Categories & Acl.Json) != 0;

    /// <summary>How many integers beyond 64 bits the node has read, and rounded. Only valkey-json stores such integers.</summary>
    public static long RoundedIntegersOf(Databases databases) =>
        ((JsonTree)databases.Collections.Of(ObjectType.Json)).Builder.RoundedIntegers;

    /// <summary>Whether the node has run a JSON command on a document.</summary>
    public static bool HasRunCommands(Databases databases) => ((JsonStore)databases.Collections.Of(ObjectType.Json)).HasWorkspace;

    /// <summary>Becomes the plan for a call that <see cref="IsJsonWrite"/>.</summary>
    public void Make(JsonSource source, Database db, CommandRow row, in Arguments call)
    {
        if (source.Module == JsonModule.Unknown)
        {
            MakeForAny(db, row, call);
            return;
        }

        _commands.Clear();
        (Verdict, Reason, IsUnknownToSource) = (JsonVerdict.Same, "", false);
        if (call.Count < 2) return;
        if (source.Module == JsonModule.ValkeyJson) new ValkeyWrites(services.Json, db, this).Plan(row.FullName, call);
        else if (row.Accepts(call.Count)) new RedisWrites(services.Json, db, this, source.Version).Plan(row.FullName, call);
    }

    // The oldest and the newest RedisJSON that differ from Hexad have all differences of the others.
    private void MakeForAny(Database db, CommandRow row, in Arguments call)
    {
        foreach (JsonSource source in (ReadOnlySpan<JsonSource>)
            [JsonSource.Valkey, new(JsonModule.RedisJson, 2_04_00), new(JsonModule.RedisJson, 8_06_00)])
        {
            Make(source, db, row, call);
            if (Verdict == JsonVerdict.Same || IsUnknownToSource) continue;
            (Verdict, Reason) = (JsonVerdict.Refused, $"it may have had another result on {source.Name}");
            return;
        }

        (Verdict, IsUnknownToSource) = (JsonVerdict.Same, false);
    }

    /// <summary>The first reason stays.</summary>
    internal void Refuse(string reason, bool isUnknownToSource = false)
    {
        if (Verdict != JsonVerdict.Refused) (Verdict, Reason, IsUnknownToSource) = (JsonVerdict.Refused, reason, isUnknownToSource);
    }

    internal void Become(JsonVerdict verdict)
    {
        if (Verdict != JsonVerdict.Refused) Verdict = verdict;
    }

    /// <summary>Drops the commands so far, for those of the source that the write consists of.</summary>
    internal void BeginSplit()
    {
        _commands.Clear();
        Become(JsonVerdict.Split);
    }

    /// <summary>Adds a command, whose further arguments follow.</summary>
    internal void Begin(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, int further)
    {
        _commands.Begin(2 + further);
        Add(name);
        Add(key);
    }

    internal void Add(ReadOnlySpan<byte> argument)
    {
        if ((long)_commands.Length + argument.Length > MaxCommandBytes) Refuse("its result is too large");
        if (Verdict == JsonVerdict.Refused) _commands.Clear();
        else _commands.Add(argument);
    }

    internal void Add(long argument) => _commands.Add(argument);

    internal void AddSet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, ReadOnlySpan<byte> value)
    {
        Begin("JSON.SET"u8, key, 2);
        Add(path);
        Add(value);
    }

    internal void AddSet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, JsonNumber number)
    {
        var writer = new JsonWriter(services.Json.Text);
        number.WriteTo(ref writer);
        writer.Flush();
        AddSet(key, path, services.Json.Text.Written);
        services.Json.Text.Clear();
    }

    internal void AddClear(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path)
    {
        Begin("JSON.CLEAR"u8, key, 1);
        Add(path);
    }
}
