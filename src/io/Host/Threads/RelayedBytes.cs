using System.Threading;

namespace Hexad.Host.Threads;

/// <summary>Counts the plain bytes that an I/O thread passes on to a connection. The node's thread never sees those bytes.</summary>
internal sealed class RelayedBytes
{
    private long _passed, _sent;

    /// <summary>Those that the kernel has taken. Any thread may read this.</summary>
    internal long Sent => Volatile.Read(ref _sent);

    internal void Add(int count) => _passed += count;

    internal void NoteAllSent() => Volatile.Write(ref _sent, _passed);
}
