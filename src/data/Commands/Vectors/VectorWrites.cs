// VADD, VREM and VSETATTR. VADD plans the links of its element in slices, and changes the set only in the last one.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What a VADD asks for. The element and its attributes are indexes of arguments; 0 for no attributes.</summary>
internal readonly record struct VectorAddOptions(VectorShape Shape, int Width, int Element, int Attributes);

internal static class VectorWrites
{
    private const int DefaultWidth = 200;

    [Command("VADD", arity: -5, Flags.Write | Flags.DenyOom | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key [REDUCE reduce:{dim:integer}] format:(FP32 | VALUES) vector element [cas:CAS] [quant_type:(NOQUANT | BIN | Q8)] "
            + "[EF build-exploration-factor:integer] [SETATTR attributes] [M numlinks:integer]",
        Summary = "Adds an element to a vector set, or replaces its vector.",
        Complexity = "O(log(N)) distances, where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VAdd(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (VectorWork.Resumed(call, entry) is { } resumed)
        {
            Continue(ref call, entry, resumed);
            return;
        }

        VectorWork work = VectorWork.Of(call);
        if (!TryReadAdd(ref call, work, out Span<float> components) || !call.Holds(entry, ObjectType.VectorSet)) return;
        if (!entry.Found) Create(ref call, work, components);
        else if (Fits(ref call, new VectorSet(entry.Root).Shape, work.AddOptions.Shape, components.Length))
            Begin(ref call, entry, work, components);
    }

    [Command("VREM", arity: 3, Flags.Write | Flags.Module, Group.Module, since: "8.0.0", syntax: "key:key element",
        Summary = "Removes an element from a vector set.", Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VRem(ref CommandContext call)
    {
        if (!TryFindForChange(ref call, out EntryRef entry, out int slot)) return;
        CollectionEdit edit = call.Db.Edit(ref entry);
        var set = new VectorSet(edit.Root);
        SetsOf(call).Remove(set, slot);
        Finish(ref call, ref edit, ref entry, reply: true);
    }

    [Command("VSETATTR", arity: 4, Flags.Write | Flags.Fast | Flags.Module, Group.Module, since: "8.0.0", syntax: "key:key element json",
        Summary = "Sets the attributes of an element of a vector set; an empty string removes them.",
        Complexity = "O(log(N)) where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VSetAttr(ref CommandContext call)
    {
        if (!TryFindForChange(ref call, out EntryRef entry, out int slot)) return;
        CollectionEdit edit = call.Db.Edit(ref entry);
        SetsOf(call).SetAttributes(new VectorSet(edit.Root), slot, call[3]);
        Finish(ref call, ref edit, ref entry, reply: true);
    }

    private static bool TryFindForChange(ref CommandContext call, out EntryRef entry, out int slot)
    {
        slot = 0;
        entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.VectorSet)) return false;
        if (entry.Found) slot = new VectorSet(entry.Root).Find(call[2]);
        if (slot == 0) call.Reply.Boolean(false);
        return slot != 0;
    }

    private static bool TryReadAdd(ref CommandContext call, VectorWork work, out Span<float> components)
    {
        bool reduces = call.IsKeyword(2, "REDUCE"u8);
        int at = reduces ? 4 : 2;
        long reduced = 0;
        if (!work.TryRead(call, ref at, out components)
            || (reduces && !(NumberText.TryInt64(call[3], out reduced) && reduced > 0 && reduced <= components.Length)))
        {
            return Refuse(ref call, VectorErrors.Vector);
        }

        if (at == call.Count)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return false;
        }

        var shape = new VectorShape(
            reduces ? (int)reduced : components.Length, Quantization.Int8, VectorShape.DefaultLinks, reduces ? components.Length : 0);
        var options = new VectorAddOptions(shape, DefaultWidth, Element: at, Attributes: 0);
        for (at++; at < call.Count; at++)
            if (!TryReadOption(ref call, ref at, ref options)) return false;
        work.AddOptions = options;
        return true;
    }

    private static bool TryReadOption(ref CommandContext call, scoped ref int at, scoped ref VectorAddOptions options)
    {
        bool hasOperand = at + 1 < call.Count;
        VectorShape shape = options.Shape;
        if (call.IsKeyword(at, "NOQUANT"u8)) shape = shape with { Quantization = Quantization.None };
        else if (call.IsKeyword(at, "Q8"u8)) shape = shape with { Quantization = Quantization.Int8 };
        else if (call.IsKeyword(at, "BIN"u8)) shape = shape with { Quantization = Quantization.Binary };
        else if (hasOperand && call.IsKeyword(at, "SETATTR"u8)) options = options with { Attributes = ++at };
        else if (hasOperand && call.IsKeyword(at, "EF"u8))
        {
            if (!NumberText.TryInt64(call[++at], out long width) || width is < 1 or > VectorWork.MaxWidth)
                return Refuse(ref call, VectorErrors.Ef);
            options = options with { Width = (int)width };
        }
        else if (hasOperand && call.IsKeyword(at, "M"u8))
        {
            if (!NumberText.TryInt64(call[++at], out long links) || links is < VectorShape.MinLinks or > VectorShape.MaxLinks)
                return Refuse(ref call, VectorErrors.Links);
            shape = shape with { Links = (int)links };
        }
        else if (!call.IsKeyword(at, "CAS"u8)) return Refuse(ref call, VectorErrors.AddOption);

        options = options with { Shape = shape };
        return true;
    }

    // As Redis: a call must repeat the quantization, M and REDUCE of the set, unless they are the defaults.
    private static bool Fits(ref CommandContext call, in VectorShape set, in VectorShape asked, int given)
    {
        bool hasProjection = set.InputDimensions > 0, asksProjection = asked.InputDimensions > 0;
        if (asked == set) return true;
        if (asked.Quantization != set.Quantization) call.Reply.Error(VectorErrors.OtherQuantization);
        else if (asked.Links != set.Links) call.Reply.Error(VectorErrors.OtherLinks);
        else if (hasProjection ? !asksProjection || asked.Dimensions != set.Dimensions : given != set.Dimensions)
            call.Reply.Error(VectorErrors.Dimensions(given, set.Dimensions));
        else if (hasProjection) call.Reply.Error(VectorErrors.InputDimensions(given, set.InputDimensions));
        else call.Reply.Error(VectorErrors.NoProjection);
        return false;
    }

    private static void Create(ref CommandContext call, VectorWork work, scoped Span<float> components)
    {
        VectorAddOptions options = work.AddOptions;
        if (options.Shape.ProjectionCells > VectorShape.MaxProjectionCells)
        {
            call.Reply.Error(VectorErrors.ProjectionTooLarge);
            return;
        }

        VectorSets sets = SetsOf(call);
        CollectionEdit edit = call.Db.Build(ObjectType.VectorSet);
        edit.Become(ObjectEncoding.Native, sets.Create(options.Shape));
        var set = new VectorSet(edit.Root);
        Encode(set, work, components);
        work.Insertion.Begin(set, call[options.Element], options.Width);
        EntryRef none = default;
        FinishAdd(ref call, ref edit, ref none, work, sets.Add(set, call[options.Element], work.Insertion), isNew: true);
    }

    private static void Begin(ref CommandContext call, EntryRef entry, VectorWork work, scoped Span<float> components)
    {
        var set = new VectorSet(entry.Root);
        ReadOnlySpan<byte> name = call[work.AddOptions.Element];
        Encode(set, work, components);
        if (set.Find(name) is > 0 and int slot && set.HasDirection(slot, work.Search.Query))
        {
            CollectionEdit edit = call.Db.Edit(ref entry);
            SetsOf(call).SetNorm(set, slot, work.Search.Query.Norm);
            FinishAdd(ref call, ref edit, ref entry, work, slot, isNew: false);
            return;
        }

        work.Insertion.Begin(set, name, work.AddOptions.Width);
        Continue(ref call, entry, work);
    }

    private static void Continue(ref CommandContext call, EntryRef entry, VectorWork work)
    {
        var set = new VectorSet(entry.Root);
        long slice = VectorWork.SliceOf(call);
        if (!work.Insertion.Run(set, ref slice))
        {
            work.Yield(call);
            return;
        }

        int before = set.Count;
        CollectionEdit edit = call.Db.Edit(ref entry);
        int slot = SetsOf(call).Add(set, call[work.AddOptions.Element], work.Insertion);
        FinishAdd(ref call, ref edit, ref entry, work, slot, isNew: set.Count > before);
    }

    private static void Encode(VectorSet set, VectorWork work, Span<float> components) =>
        work.Search.Query.Encode(set.Shape, set.Shape.InputDimensions > 0 ? work.Project(set, components) : components);

    private static void FinishAdd(
        scoped ref CommandContext call, ref CollectionEdit edit, ref EntryRef entry, VectorWork work, int slot, bool isNew)
    {
        if (work.AddOptions.Attributes != 0) SetsOf(call).SetAttributes(new VectorSet(edit.Root), slot, call[work.AddOptions.Attributes]);
        work.Release(call);
        Finish(ref call, ref edit, ref entry, reply: isNew);
    }

    // As Redis: the only notification is "new".
    private static void Finish(scoped ref CommandContext call, ref CollectionEdit edit, ref EntryRef entry, bool reply)
    {
        CollectionWrites.Save(call, ref edit, ref entry, call[1], isEmpty: new VectorSet(edit.Root).Count == 0);
        call.Changed(call[1]);
        call.Reply.Boolean(reply);
    }

    private static VectorSets SetsOf(scoped in CommandContext call) => (VectorSets)call.Db.Collections.Of(ObjectType.VectorSet);

    private static bool Refuse(scoped ref CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
