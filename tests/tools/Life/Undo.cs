using System;
using System.Collections.Generic;

namespace Hexad.Life;

/// <summary>Ends something when it is disposed.</summary>
internal sealed class Undo(Action end) : IDisposable
{
    /// <summary>Begins all of them now, and ends them together.</summary>
    public static Undo All(IEnumerable<IDisposable> parts)
    {
        List<IDisposable> begun = [.. parts];
        return new Undo(() => begun.ForEach(static part => part.Dispose()));
    }

    public void Dispose() => end();
}
