// The commands that read a vector set as a whole, or one of its elements.
//
// As Redis: all commands of vector sets declare that they read and write their key, so ACL asks for both permissions.
using System;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class VectorReads
{
    [Command("VCARD", arity: 2, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key",
        Summary = "Returns the number of elements in a vector set.",
        Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VCard(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (call.Holds(entry, ObjectType.VectorSet)) call.Reply.Integer(entry.Found ? new VectorSet(entry.Root).Count : 0);
    }

    [Command("VDIM", arity: 2, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key",
        Summary = "Returns the number of dimensions of the vectors in a vector set.",
        Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VDim(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found) call.Reply.Error(VectorErrors.NoKey);
        else if (call.Holds(entry, ObjectType.VectorSet)) call.Reply.Integer(new VectorSet(entry.Root).Shape.Dimensions);
    }

    [Command("VINFO", arity: 2, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key",
        Summary = "Returns the settings and counts of a vector set.",
        Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VInfo(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found) call.Reply.NullArray();
        else if (call.Holds(entry, ObjectType.VectorSet)) ReplyInfo(call.Reply, new VectorSet(entry.Root));
    }

    [Command("VISMEMBER", arity: 3, Flags.ReadOnly | Flags.Module, Group.Module, since: "8.2.0",
        syntax: "key:key element",
        Summary = "Returns whether a vector set has an element.",
        Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VIsMember(ref CommandContext call)
    {
        if (TryFind(ref call, out _, out int slot)) call.Reply.Boolean(slot != 0);
    }

    [Command("VGETATTR", arity: 3, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key element",
        Summary = "Returns the attributes of an element of a vector set.",
        Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VGetAttr(ref CommandContext call)
    {
        if (TryFind(ref call, out VectorSet set, out int slot)) ReplyAttributes(call.Reply, slot == 0 ? default : set.AttributesOf(slot));
    }

    [Command("VEMB", arity: -3, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key element [raw:RAW]",
        Summary = "Returns the vector of an element, as far as its quantization allows.",
        Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VEmb(ref CommandContext call)
    {
        for (int i = 3; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "RAW"u8)) continue;
            call.Reply.Error(VectorErrors.Option);
            return;
        }

        if (!TryFind(ref call, out VectorSet set, out int slot)) return;
        if (slot == 0) call.Reply.Null();
        else if (call.Count > 3) ReplyStored(call.Reply, set, slot);
        else ReplyComponents(call.Reply, set, slot, VectorWork.Of(call).Components(set.Shape.Dimensions));
    }

    [Command("VLINKS", arity: -3, Flags.ReadOnly | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key element [withscores:WITHSCORES]",
        Summary = "Returns the neighbours of an element on each layer of the graph, the highest layer first.",
        Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VLinks(ref CommandContext call)
    {
        if (call.Count > 4 || (call.Count == 4 && !call.IsKeyword(3, "WITHSCORES"u8)))
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return;
        }

        if (!TryFind(ref call, out VectorSet set, out int slot)) return;
        if (slot == 0) call.Reply.Null();
        else ReplyLinks(call.Reply, set, slot, withScores: call.Count == 4);
    }

    /// <summary>Replies with attributes, or with null if they are empty.</summary>
    internal static void ReplyAttributes(ReplyWriter reply, ReadOnlySpan<byte> attributes)
    {
        if (attributes.IsEmpty) reply.Null();
        else reply.Bulk(attributes);
    }

    // Finds the element of argument 2; its slot is 0 if it or the key is missing. Returns false after an error.
    private static bool TryFind(ref CommandContext call, out VectorSet set, out int slot)
    {
        (set, slot) = (default, 0);
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.VectorSet)) return false;
        if (!entry.Found) return true;
        set = new VectorSet(entry.Root);
        slot = set.Find(call[2]);
        return true;
    }

    private static void ReplyInfo(ReplyWriter reply, VectorSet set)
    {
        reply.Map(9);
        reply.Simple("quant-type"u8);
        reply.Simple(NameOf(set.Shape.Quantization));
        Line("hnsw-m"u8, set.Shape.Links);
        Line("vector-dim"u8, set.Shape.Dimensions);
        Line("projection-input-dim"u8, set.Shape.InputDimensions);
        Line("size"u8, set.Count);
        Line("max-level"u8, set.TopLevel);
        Line("attributes-count"u8, set.AttributeCount);
        Line("vset-uid"u8, set.Id);
        Line("hnsw-max-node-uid"u8, set.LastElementId);

        void Line(ReadOnlySpan<byte> name, long value)
        {
            reply.Simple(name);
            reply.Integer(value);
        }
    }

    private static void ReplyStored(ReplyWriter reply, VectorSet set, int slot)
    {
        bool hasRange = set.Shape.Quantization == Quantization.Int8;
        reply.Array(hasRange ? 4 : 3);
        reply.Simple(NameOf(set.Shape.Quantization));
        reply.Bulk(set.VectorOf(slot));
        reply.Double(set.NormOf(slot));
        if (hasRange) reply.Double(set.RangeOf(slot));
    }

    private static void ReplyComponents(ReplyWriter reply, VectorSet set, int slot, Span<float> components)
    {
        set.Decode(slot, components);
        reply.Array(components.Length);
        foreach (float component in components) reply.Double(component);
    }

    private static void ReplyLinks(ReplyWriter reply, VectorSet set, int slot, bool withScores)
    {
        reply.Array(set.LevelOf(slot) + 1);
        for (int layer = set.LevelOf(slot); layer >= 0; layer--)
        {
            ReadOnlySpan<int> links = set.LinksOf(slot, layer);
            if (withScores) reply.Map(links.Length);
            else reply.Array(links.Length);
            foreach (int other in links)
            {
                reply.Bulk(set.NameOf(other));
                // As Redis: this score is rounded to a float, and that of VSIM is not.
                if (withScores) reply.Double((float)VectorSimilarity.ScoreOf(set.Distance(slot, other)));
            }
        }
    }

    private static ReadOnlySpan<byte> NameOf(Quantization quantization) =>
        quantization == Quantization.None ? "f32"u8 : quantization == Quantization.Int8 ? "int8"u8 : "bin"u8;
}
