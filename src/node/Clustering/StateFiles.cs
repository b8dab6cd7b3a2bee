using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Clustering;

/// <summary>What nodes.conf and the file of the records have in common: each write replaces all, so it can be repeated.</summary>
public static class StateFiles
{
    /// <summary>
    /// Whether a write has failed, and the node tries again instead of exiting. Descriptors and disk space become free again. A member of a
    /// durable shard outlasts any error, since its memory may hold the last copy of acknowledged writes.
    /// </summary>
    public static bool IsTriedAgain(FileWork write, NodeState node) =>
        write.Fault is FileFault.NoDescriptor or FileFault.NoSpace || (write.Fault != FileFault.None && node.IsDurableMember);

    /// <summary>The state of the file when a write has ended.</summary>
    public static FileState AfterWrite(FileState before, FileWork write) =>
        new(before.Asked, before.Asked, ErrorOf(write), write.Fault == FileFault.NoSpace);

    private static string ErrorOf(FileWork write) => write.Fault == FileFault.None ? "" : write.Error;
}
