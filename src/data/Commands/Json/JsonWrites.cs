using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>The commands that put values into documents.</summary>
internal static class JsonWrites
{
    private const Flags Adding = Flags.Write | Flags.DenyOom | Flags.Module;

    // A larger document is not replaced in place: the keyspace then frees it in slices, or leaves it to a snapshot.
    private const long MaxReplacedBytes = 64 * 1024;

    private enum Mode : byte { Always, IfMissing, IfPresent, Merge }

    /// <summary>What a path leads to: matches to change, the one object that gets a new member, or nothing.</summary>
    private enum Target : byte { Refused, Nothing, Matches, NewMember }

    [Command("JSON.SET", arity: -4, Adding, Group.Module, since: "8.0.0",
        syntax: "key:key path value [condition:(NX | XX)] [FPHA precision:(BF16 | FP16 | FP32 | FP64)]", Categories = Acl.Json,
        Summary = "Sets the values at a path of a JSON document, or creates the document.",
        Complexity = "O(N) where N is the size of the new and the old values.", Traits = Traits.RepliesBriefly)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Set(ref CommandContext call)
    {
        (Mode mode, JsonPrecision precision) = (Mode.Always, JsonPrecision.None);
        if (TryOptions(call, ref mode, ref precision)) Reply(call, Write(call, 1, mode, precision, "json.set"));
    }

    [Command("JSON.MERGE", arity: -4, Adding, Group.Module, since: "8.0.0", syntax: "key:key path value", Categories = Acl.Json,
        Summary = "Applies a merge patch to the values at a path of a JSON document.",
        Complexity = "O(N) where N is the size of the patch and of the values that it replaces.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Merge(ref CommandContext call)
    {
        (Mode mode, JsonPrecision precision) = (Mode.Merge, JsonPrecision.None);
        if (TryOptions(call, ref mode, ref precision)) Reply(call, Write(call, 1, mode, precision, "json.merge"));
    }

    [Command("JSON.MSET", arity: -4, Adding, Group.Module, since: "8.0.0", syntax: "triplet:{key:key path value}+", Categories = Acl.Json,
        Summary = "Sets the values at paths of several JSON documents.",
        Complexity = "O(N) where N is the size of the new and the old values.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update, Last = -1, Step = 3)]
    internal static void SetMany(ref CommandContext call)
    {
        if (call.Count % 3 != 1)
        {
            FailArity(call);
            return;
        }

        long addedSize = 0;
        bool differsIfRepeated = false;
        for (int at = 1; at < call.Count; at += 3)
        {
            if (!CanWrite(call, at, ref addedSize)) return;
            differsIfRepeated |= !JsonPath.IsRoot(call[at + 1]) && call.Services.Json.Search.Budget.DiffersIfRepeated;
        }

        // If a key is named twice, its second path may have become wrong. That is then the reply, and the writes before it stay.
        long changesBefore = call.Services.Changes;
        int end = 1;
        while (end < call.Count && Write(call, end, Mode.Always, JsonPrecision.None, "json.mset") != Target.Refused) end += 3;
        if (end == call.Count) call.Reply.Ok();
        if (call.Services.Changes == changesBefore) return;
        if (differsIfRepeated || call.Propagation.InsteadOfCall)
        {
            for (int at = 1; at < end; at += 3) JsonEffects.PropagateKey(call, call[at]);
        }
        else if (end < call.Count)
        {
            call.PropagateBefore(end);
        }
    }

    private static void Reply(in CommandContext call, Target target)
    {
        if (target == Target.Nothing) call.Reply.Null();
        else if (target != Target.Refused) call.Reply.Ok();
    }

    private static bool TryOptions(in CommandContext call, ref Mode mode, ref JsonPrecision precision)
    {
        for (int i = 4; i < call.Count; i++)
        {
            bool isFormat = call.IsKeyword(i, "FORMAT"u8);
            if (mode == Mode.Always && call.IsKeyword(i, "NX"u8)) mode = Mode.IfMissing;
            else if (mode == Mode.Always && call.IsKeyword(i, "XX"u8)) mode = Mode.IfPresent;
            else if (!isFormat && (mode == Mode.Merge || !call.IsKeyword(i, "FPHA"u8))) return Fail(call, ErrorReplies.Syntax);
            else if (++i == call.Count) return FailArity(call);
            else if (!(isFormat ? IsInputFormat(call, call[i]) : TryPrecision(call, i, out precision))) return false;
        }

        return true;
    }

    private static bool IsInputFormat(in CommandContext call, ReadOnlySpan<byte> name) =>
        name.SequenceEqual("JSON"u8) || name.SequenceEqual("STRING"u8)
        || Fail(call, name.SequenceEqual("BSON"u8) ? JsonErrors.Bson : JsonErrors.BadInputFormat);

    private static bool TryPrecision(in CommandContext call, int at, out JsonPrecision precision)
    {
        precision = call.IsKeyword(at, "BF16"u8) ? JsonPrecision.Bf16 : call.IsKeyword(at, "FP16"u8) ? JsonPrecision.Fp16
            : call.IsKeyword(at, "FP32"u8) ? JsonPrecision.Fp32 : call.IsKeyword(at, "FP64"u8) ? JsonPrecision.Fp64 : JsonPrecision.None;
        return precision != JsonPrecision.None || Fail(call, JsonErrors.BadPrecision);
    }

    // Checks one triplet of JSON.MSET. What the earlier ones add counts for every document, since they may share a key.
    private static bool CanWrite(in CommandContext call, int at, ref long addedSize)
    {
        JsonWorkspace json = call.Services.Json;
        EntryRef entry = call.FindForWrite(call[at]);
        bool isRoot = JsonPath.IsRoot(call[at + 1]);
        if (!Holds(call, entry) || !(entry.Found || isRoot || Fail(call, JsonErrors.NotAtRoot))) return false;
        Target target = isRoot ? Target.Nothing : FindTarget(call, call[at + 1], entry.Root, Mode.Always);
        if (target == Target.Refused || !json.TryParse(call, call[at + 2], out JsonItem item)) return false;
        json.Tree.Heap.Free(item.Value);
        return target == Target.Nothing || HasRoom(call, json.Tree.Open(entry.Root), target, json.Outermost(), item, ref addedSize);
    }

    // Writes the key, path and value that begin at an argument.
    private static Target Write(in CommandContext call, int at, Mode mode, JsonPrecision precision, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        EntryRef entry = call.FindForWrite(call[at]);
        if (!Holds(call, entry)) return Target.Refused;
        bool isRoot = JsonPath.IsRoot(call[at + 1]);
        if (!entry.Found || (isRoot && mode != Mode.Merge && json.Tree.Open(entry.Root).MemoryBytes > MaxReplacedBytes))
            return Create(call, at, entry, mode, precision, eventName);

        var edit = new JsonEdit(call, entry);
        Target target = Target.Refused;
        if (json.TryParse(call, call[at + 2], out JsonItem item, precision: precision))
        {
            target = isRoot && mode == Mode.IfMissing ? Target.Nothing : FindTarget(call, call[at + 1], entry.Root, mode);
            if (target >= Target.Matches && !TryApply(call, edit.Document, target, item, isMerge: mode == Mode.Merge))
                target = Target.Refused;
            if (target < Target.Matches) json.Tree.Heap.Free(item.Value);
        }

        edit.Finish(call, call[at], eventName, hasChanged: target >= Target.Matches);
        return target;
    }

    private static Target Create(in CommandContext call, int at, EntryRef old, Mode mode, JsonPrecision precision, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        CollectionEdit edit = call.Db.Build(ObjectType.Json);
        bool isParsed = json.TryParse(call, call[at + 2], out JsonItem item, precision: precision);
        bool isWanted = mode != (old.Found ? Mode.IfMissing : Mode.IfPresent);
        if (!isParsed || !isWanted || !(JsonPath.IsRoot(call[at + 1]) || Fail(call, JsonErrors.NotAtRoot)))
        {
            json.Tree.Heap.Free(item.Value);
            edit.Discard();
            return isParsed && !isWanted ? Target.Nothing : Target.Refused;
        }

        edit.Become(ObjectEncoding.Native, json.Tree.Create(item));
        BuiltValue built = edit.End();
        if (old.Found)
        {
            Lifetime lifetime = old.TryGetExpiry(out Core.UnixMs expiry) ? Lifetime.Until(expiry) : Lifetime.Forever;
            int frequency = call.Db.Frequency(old);
            call.Db.Delete(old);
            EntryRef stored = call.Db.Store(call[at], built, lifetime);
            if (call.Services.Databases.Eviction.IsLfu) call.Db.SetFrequency(stored, frequency);
        }
        else
        {
            call.Db.Store(call[at], built);
            call.Created(call[at], call.Db);
        }

        call.Wrote(call[at], EventClass.Module, eventName);
        return Target.Matches;
    }

    // Only a definite path that ends with a name can add a value. The object that gets it is then the one match.
    private static Target FindTarget(in CommandContext call, ReadOnlySpan<byte> path, nint root, Mode mode)
    {
        JsonWorkspace json = call.Services.Json;
        if (!json.TryFind(call, path, root)) return Target.Refused;
        bool exists = !json.Matches.IsEmpty;
        if (exists && mode != Mode.IfMissing) return Target.Matches;
        if (mode == Mode.IfPresent) return Target.Nothing;
        if (!json.Path.IsDefinite) return Refuse(call, JsonErrors.IndefinitePath);
        if (exists) return Target.Nothing;
        if (json.Path[json.Path.Steps.Last].Part == PathPart.Indexes) return Refuse(call, JsonErrors.NoElement);
        return json.Search.FindParents() && json.Matches is [{ Value.IsMap: true }] ? Target.NewMember : Target.Nothing;
    }

    private static Target Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return Target.Refused;
    }

    // Takes over the item, unless it returns false.
    private static bool TryApply(in CommandContext call, in JsonDocument document, Target target, in JsonItem item, bool isMerge)
    {
        JsonWorkspace json = call.Services.Json;
        bool isPatch = isMerge && target == Target.Matches && item.Value.IsMap;
        Span<int> order = isPatch ? json.DeepestFirst() : json.Outermost();
        long addedSize = 0;
        if (!HasRoom(call, document, target, order, item, ref addedSize, isPatch)) return false;
        for (int i = 0; i < order.Length; i++)
        {
            JsonPlace place = json.Matches[order[i]];
            if (target == Target.NewMember) document.AddMember(place, NewName(json.Path), item);
            else if (isPatch) document.Merge(place, item.Value);
            else document.Replace(place, i + 1 < order.Length ? json.Tree.Heap.Copy(item) : item);
        }

        if (isPatch) json.Tree.Heap.Free(item.Value);
        return true;
    }

    private static bool HasRoom(
        in CommandContext call, in JsonDocument document, Target target, Span<int> order, in JsonItem item, ref long addedSize,
        bool isPatch = false)
    {
        JsonWorkspace json = call.Services.Json;
        int depth = json.Matches[order[0]].Depth + item.Depth;
        long size = order.Length * item.Size;
        if (target == Target.NewMember) (depth, size) = (depth + 1, size + JsonValue.SizeOfText(NewName(json.Path)));

        // Near the limit, it is worth measuring what is replaced.
        if (target == Target.Matches && !isPatch && document.Size + addedSize + size > JsonDocument.MaxSize)
        {
            foreach (int match in order) size -= json.Matches[match].Value.MeasureSize();
        }

        addedSize += Math.Max(size, 0);
        return JsonEdit.HasRoom(call, document, addedSize, depth);
    }

    private static ReadOnlySpan<byte> NewName(JsonPath path) => path.TextOf(path.Literals[path[path.Steps.Last].First]);
}
