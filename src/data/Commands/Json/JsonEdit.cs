using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The change of a document that exists. Values that are to become part of it must be parsed within the edit, so that they are charged to
/// its key. A command checks everything first, and so changes all of its matches or none.
/// </summary>
internal ref struct JsonEdit
{
    private CollectionEdit _edit;
    private readonly EntryRef _entry;

    public JsonEdit(scoped in CommandContext call, EntryRef entry)
    {
        _edit = call.Db.Edit(ref entry);
        _entry = entry;
        Document = call.Services.Json.Tree.Open(_edit.Root);
    }

    public JsonDocument Document { get; }

    /// <summary>Finds the document of the call's key, which must exist, and the matches of a path in it.</summary>
    public static bool TryFind(scoped in CommandContext call, scoped ReadOnlySpan<byte> path, out EntryRef entry, bool withOrigins = false)
    {
        entry = call.FindForWrite(call[1]);
        return JsonWorkspace.Holds(call, entry) && (entry.Found || JsonWorkspace.Fail(call, JsonErrors.NoKey))
            && call.Services.Json.TryFind(call, path, entry.Root, withOrigins);
    }

    /// <summary>Whether a document can grow by a size, and a value have this depth.</summary>
    public static bool HasRoom(scoped in CommandContext call, in JsonDocument document, long addedSize, int depth)
    {
        if (depth > JsonValue.MaxDepth) return JsonWorkspace.Fail(call, JsonErrors.TooDeep);
        return addedSize <= Math.Max(0, JsonDocument.MaxSize - document.Size) || JsonWorkspace.Fail(call, JsonErrors.TooLarge);
    }

    /// <summary>Ends the edit. If something has changed, the call is propagated and the event is published.</summary>
    public EntryRef Finish(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName, bool hasChanged)
    {
        EntryRef entry = _entry;
        _edit.Commit(ref entry);
        if (!hasChanged) return entry;
        if (call.Services.Json.Search.Budget.DiffersIfRepeated) JsonEffects.PropagateKey(call, key);
        call.Wrote(key, EventClass.Module, eventName);
        return entry;
    }
}
