using System.Text;
using Hexad.Core;

namespace Hexad.Traffic.Subjects;

/// <summary>A key, or a few keys of one slot, with the calls that clients make on them.</summary>
internal abstract class Subject(Workload workload, string name)
{
    /// <summary>The name of the key, or the prefix of the keys. It begins with a hash tag.</summary>
    public string Name { get; } = name;

    public int Slot { get; } = SlotIndex.Of(Encoding.Latin1.GetBytes(name)).Value;

    /// <summary>How many more writes it gets before it retires.</summary>
    public int WritesLeft { get; set; } = workload.Options.WritesPerKey;

    /// <summary>Whether a client blocks on it or watches it, so that a write by another is of interest now.</summary>
    public virtual bool IsAwaited => false;

    protected Workload Workload { get; } = workload;

    /// <summary>Makes a call that reads all of it, and does not block.</summary>
    public abstract Call Read(Draw draw);

    /// <summary>Makes a call that writes, or leads to a write.</summary>
    /// <param name="draw">The choices of the client.</param>
    /// <param name="isAlone">Whether the call has its connection to itself, as WATCH needs it.</param>
    public abstract Call Write(Draw draw, bool isAlone);

    /// <summary>Makes a read of the usual load.</summary>
    public virtual Call Look(Draw draw) => Read(draw);
}
