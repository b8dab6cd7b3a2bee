namespace Hexad.Serving.Seam;

/// <summary>
/// Appends and syncs, of one file or of several, that must leave no gap: when one has failed, no later append is done. The host has to
/// decide that, since the node learns of the failure only when the worker has gone on. Only the host calls its methods.
/// </summary>
public sealed class WriteChain
{
    private volatile FileWork? _failed;

    /// <summary>Before an operation: whether it must not be done. It then has the fault of the one that has failed.</summary>
    public bool Refuses(FileWork work)
    {
        if (work.Verb != FileVerb.Append || _failed is not { } failed) return false;
        (work.Fault, work.Error) = (failed.Fault, failed.Error);
        return true;
    }

    /// <summary>After an operation. A file that was deleted before its sync is not needed any more.</summary>
    public void NoteResult(FileWork work)
    {
        if (work is not ({ Fault: FileFault.None } or { Verb: FileVerb.Sync, Fault: FileFault.NotFound })) _failed = work;
    }
}
