using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Propagates the result of a write instead of its text, where a replica or a file would come to another result: see
/// <see cref="PathBudget.DiffersIfRepeated"/>.
/// </summary>
internal static class JsonEffects
{
    /// <summary>Propagates what a key holds now.</summary>
    public static void PropagateKey(in CommandContext call, ReadOnlySpan<byte> key)
    {
        EntryRef entry = call.Db.PeekRaw(key);
        if (entry.Found) PropagateValue(call, key, "$"u8, call.Services.Json.Tree.Open(entry.Root).Top.Value);
        else call.Propagation.InsteadRemoval(call.Db.Index, key);
    }

    /// <summary>Propagates the value at a path with one match.</summary>
    public static void PropagateValue(in CommandContext call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, JsonValue value)
    {
        if (!call.Services.IsPropagating) return;
        JsonWorkspace json = call.Services.Json;
        var writer = new JsonWriter(json.Text);
        writer.Write(value);
        writer.Flush();
        call.Propagation.Instead(call.Db.Index, 4);
        call.Propagation.Add("JSON.SET"u8);
        call.Propagation.Add(key);
        call.Propagation.Add(path);
        call.Propagation.Add(json.Text.Written);
        json.Text.Clear();
    }
}
