using System;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The buffers and the state of one VADD or VSIM. The node keeps one for the next call. A call that takes more than a slice takes the
/// object along while other clients are served (<see cref="CommandContext.Yield"/>), and goes on if its key still has the same set.
/// </summary>
internal sealed class VectorWork
{
    /// <summary>The most candidates that a call may ask for with EF.</summary>
    public const int MaxWidth = 1_000_000;

    private float[] _components = [];
    private float[] _projected = [];

    public VectorInsertion Insertion { get; } = new();

    public VectorSearch Search => Insertion.Search;

    public AttributeFilter Filter => field ??= new AttributeFilter();

    public VectorAddOptions AddOptions { get; set; }

    public SearchOptions SearchOptions { get; set; }

    /// <summary>The object for a new call.</summary>
    public static VectorWork Of(scoped in CommandContext call) => call.Services.SpareVectorWork ??= new VectorWork();

    /// <summary>The object of a call that has yielded, if it can go on with this entry; otherwise null.</summary>
    public static VectorWork? Resumed(scoped in CommandContext call, EntryRef entry) =>
        call.Progress is VectorWork work && entry.Found && entry.Type == ObjectType.VectorSet
            && work.Search.BelongsTo(new VectorSet(entry.Root)) ? work : null;

    /// <summary>The work that a call may do before it yields.</summary>
    public static long SliceOf(scoped in CommandContext call) =>
        !call.MayBlock || call.Services.Options.VectorsAtOnce ? long.MaxValue
        : call.Services.YieldsAtEachChance ? 1 : VectorSearch.WorkPerSlice;

    /// <summary>Ends a slice; the call runs again.</summary>
    public void Yield(scoped in CommandContext call)
    {
        if (call.Services.SpareVectorWork == this) call.Services.SpareVectorWork = null;
        call.Yield(this);
    }

    /// <summary>Ends a call.</summary>
    public void Release(scoped in CommandContext call) => call.Services.SpareVectorWork = Search.IsLarge || Filter.IsLarge ? null : this;

    /// <summary>A buffer for the components of a vector.</summary>
    public Span<float> Components(int count) => Sized(ref _components, count);

    /// <summary>Reads "FP32 blob" or "VALUES count value …" from argument <paramref name="at"/> on, and moves that past it.</summary>
    public bool TryRead(scoped in CommandContext call, scoped ref int at, out Span<float> components)
    {
        components = default;
        if (at + 1 >= call.Count) return false;
        ReadOnlySpan<byte> operand = call[at + 1];
        at += 2;
        if (call.IsKeyword(at - 2, "FP32"u8))
        {
            (int floats, int rest) = Math.DivRem(operand.Length, sizeof(float));
            if (rest != 0 || floats is 0 or > VectorShape.MaxDimensions) return false;
            components = Components(floats);
            operand.CopyTo(MemoryMarshal.AsBytes(components));
            return true;
        }

        if (!call.IsKeyword(at - 2, "VALUES"u8) || !NumberText.TryInt64(operand, out long count)) return false;
        if (count < 1 || count > Math.Min(VectorShape.MaxDimensions, call.Count - at)) return false;
        components = Components((int)count);
        foreach (ref float component in components)
        {
            if (!FloatText.TryParse(call[at++], out double value)) return false;
            component = (float)value;
        }

        return true;
    }

    /// <summary>Reduces a vector with the matrix of a set.</summary>
    public Span<float> Project(VectorSet set, ReadOnlySpan<float> components)
    {
        Span<float> projected = Sized(ref _projected, set.Shape.Dimensions);
        VectorProjection.Apply(set.Projection, components, projected);
        return projected;
    }

    private static Span<float> Sized(ref float[] buffer, int count)
    {
        if (buffer.Length < count) buffer = new float[count];
        return buffer.AsSpan(0, count);
    }
}
