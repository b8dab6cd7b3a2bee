using System;
using Hexad.Wire;

namespace Hexad.Commands;

/// <summary>
/// The progress of a call that writes its reply over several slices (see <see cref="CommandContext.Yield"/>). The node applies the
/// client's output limits to it, and disposes it if the call does not go on. Disposing it again does nothing.
/// </summary>
public interface ILongReply : IDisposable
{
    /// <summary>The reply so far.</summary>
    OutputQueue Output { get; }
}
