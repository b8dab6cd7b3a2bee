// Whether the last increment of an append-only file takes commands.
//
//   Writing ── no space, and the file is whole ─▶ DiskFull ◀─▶ Retrying ── appended ─▶ Writing
//   any state ── any other fault ─▶ GivenUp ── another file is opened ─▶ Writing
using Hexad.Core;

namespace Hexad.Persistence.Aof;

/// <summary>The state of the writer of an append-only file.</summary>
public enum WriterState
{
    Writing,

    /// <summary>An append has failed, and can be repeated: the file still ends with a whole command.</summary>
    DiskFull,

    /// <summary>That append is under way again.</summary>
    Retrying,

    /// <summary>The file may lack bytes, so it gets nothing more. A new base has to replace it.</summary>
    GivenUp,
}

/// <summary>What changes a <see cref="WriterState"/>.</summary>
public enum WriterEvent
{
    Opened,
    Appended,

    /// <summary>The only append that was under way has found no space, and has left nothing in the file.</summary>
    FoundNoSpace,

    Retried,
    Failed,
    Closed,
}

/// <summary>The transitions of a <see cref="WriterState"/>.</summary>
public static class WriterTransitions
{
    public static WriterState After(this WriterState state, WriterEvent happened)
    {
        Invariant.That(happened != WriterEvent.Retried || state == WriterState.DiskFull);
        Invariant.That(happened is not (WriterEvent.Appended or WriterEvent.FoundNoSpace) || state != WriterState.DiskFull);
        return (state, happened) switch
        {
            (_, WriterEvent.Opened) or (WriterState.Retrying, WriterEvent.Appended) => WriterState.Writing,
            (WriterState.GivenUp, _) or (_, WriterEvent.Failed) or (WriterState.DiskFull, WriterEvent.Closed) => WriterState.GivenUp,
            (_, WriterEvent.FoundNoSpace) => WriterState.DiskFull,
            (_, WriterEvent.Retried) => WriterState.Retrying,
            _ => state,
        };
    }
}
