using System;

namespace Hexad.Serving.Seam;

/// <summary>The background threads of the host. Each runs its work one by one, in order.</summary>
public enum Worker
{
    /// <summary>Small files that others wait for: nodes.conf, the configuration.</summary>
    State,

    /// <summary>Reading and writing snapshots (dump.rdb).</summary>
    Snapshot,

    /// <summary>The append-only file.</summary>
    Log,

    /// <summary>Syncs of the append-only file that nobody waits for: appends go on at the same time.</summary>
    Sync,

    /// <summary>Computations: encoding and decoding.</summary>
    Compute,

    /// <summary>The records of durable shards, which must not wait for nodes.conf.</summary>
    Records,

    /// <summary>Reading the log of changes, which must delay no write.</summary>
    Changes,

    /// <summary>Prefaulting memory. It must not give way, since the node's thread can map nothing meanwhile.</summary>
    Memory,
}

/// <summary>
/// Work for a background thread. The node passes it to <see cref="IHost.Submit"/>. When it is done, the host returns it through
/// <see cref="INode.WorkDone"/>, which calls <see cref="WhenDone"/>.
/// </summary>
public abstract class Work
{
    /// <summary>The thread that runs it.</summary>
    public required Worker Worker { get; init; }

    /// <summary>Called on the thread of the node when the work is done.</summary>
    public Action<Work>? WhenDone { get; init; }

    /// <summary>Whether its success is reported in the middle of a long script, too, because replies wait for it.</summary>
    public bool PassesScripts { get; init; }
}

/// <summary>
/// A computation on data that is not used elsewhere at the same time. <see cref="Run"/> is called on another thread (in the simulator: at a
/// later virtual time). It must not throw, and must not access the node.
/// </summary>
public abstract class Computation : Work
{
    /// <summary>Computes the result, and stores it in this object.</summary>
    public abstract void Run();
}

/// <summary>The file operations.</summary>
public enum FileVerb
{
    /// <summary>
    /// Replaces the content of the file with <see cref="FileWork.Bytes"/>, atomically and durably: writes a temporary file, syncs it,
    /// renames it, and syncs the directory. After a crash, the file has the old or the new content. With <see cref="FileWork.OtherPath"/>,
    /// that file is overwritten, and the two exchange their names: the old version keeps its disk space for the next one, so that a full
    /// disk does not prevent a replacement.
    /// </summary>
    Replace,

    /// <summary>Appends <see cref="FileWork.Bytes"/>; creates the file if it does not exist.</summary>
    Append,

    /// <summary>
    /// Reserves disk space for the next <see cref="FileWork.MaxBytes"/> bytes that are appended, so that these appends cannot fail because
    /// the disk is full. The length of the file stays. <see cref="FileWork.Size"/> is the length up to which space is reserved; after
    /// <see cref="FileFault.NoSpace"/>, this is less than requested. It is <see cref="long.MaxValue"/> if the file system cannot reserve.
    /// </summary>
    Reserve,

    /// <summary>Creates an empty file, or removes the content of an existing one.</summary>
    Truncate,

    /// <summary>Shortens the file to <see cref="FileWork.Offset"/> bytes.</summary>
    CutTo,

    /// <summary>
    /// Waits until the written data is on disk. If the disk refuses it, the empty file <see cref="FileWork.OtherPath"/> is created at once,
    /// if one is named: the kernel reports the error only once, so a later process could not know of it otherwise.
    /// </summary>
    Sync,

    /// <summary>Renames the file to <see cref="FileWork.OtherPath"/>, which is replaced if it exists, and syncs the directory.</summary>
    Rename,

    /// <summary>Deletes the file. It is no error if it does not exist.</summary>
    Delete,

    /// <summary>
    /// Reads up to <see cref="FileWork.MaxBytes"/> from <see cref="FileWork.Offset"/> into <see cref="FileWork.Result"/>.
    /// </summary>
    Read,

    /// <summary>
    /// Takes an exclusive lock on the file, which is created if it does not exist, and writes <see cref="FileWork.Bytes"/> into it: the
    /// name of the owner. If another node has the lock, <see cref="FileWork.Result"/> is the text of that node. The lock is released when
    /// the node ends, by <see cref="Unlock"/>, and when the file is renamed or deleted. It is no error to lock a file again.
    /// </summary>
    Lock,

    /// <summary>Releases the lock on a file without deleting the file. It is no error if the node does not have the lock.</summary>
    Unlock,

    /// <summary>Stores the names of the files in a directory in <see cref="FileWork.Names"/>.</summary>
    List,

    /// <summary>Creates a directory. It is no error if it exists.</summary>
    MakeFolder,

    /// <summary>Frees the descriptor and the reserved space of a file that gets no more appends.</summary>
    Close,

    /// <summary>Stores the free space of the disk with this directory in <see cref="FileWork.Size"/>.</summary>
    FreeSpace,

    /// <summary>
    /// Removes the zeros that this node's appends have added (<see cref="FileWork.PaddingUnitBytes"/>), and the reserved space with them.
    /// It does nothing if there are none.
    /// </summary>
    CutZeros,
}

/// <summary>The result of a file operation.</summary>
public enum FileFault
{
    /// <summary>Success.</summary>
    None,

    /// <summary>The file does not exist.</summary>
    NotFound,

    /// <summary>Another node has the lock.</summary>
    Locked,

    /// <summary>The disk is full, or a quota is exceeded.</summary>
    NoSpace,

    /// <summary>Permission denied.</summary>
    Denied,

    /// <summary>The process or the machine has too many open files. Trying again may help.</summary>
    NoDescriptor,

    /// <summary>Another error; see <see cref="FileWork.Error"/>.</summary>
    Other,
}

/// <summary>A file operation. Paths are absolute, or relative to the working directory of the node (<c>dir</c>).</summary>
public sealed class FileWork : Work
{
    /// <summary>The operation.</summary>
    public required FileVerb Verb { get; init; }

    /// <summary>The file.</summary>
    public required string Path { get; init; }

    /// <summary>The new name, for a rename; the spare file, if any, for a replacement; the mark of a failure, if any, for a sync.</summary>
    public string OtherPath { get; init; } = "";

    /// <summary>For <see cref="FileVerb.Truncate"/>: whether the directory is synced, too, so that the name survives a crash.</summary>
    public bool SyncsName { get; init; }

    /// <summary>For an append: whether its worker gets a sync next. The host may start and report both together.</summary>
    public bool PrecedesSync { get; init; }

    /// <summary>
    /// For an append that reaches the end of the file: zeros follow it up to the next multiple of this length, as far as there is room.
    /// Later appends of this node overwrite them, and the <see cref="Size"/> of an append leaves them out. 0 adds none.
    /// </summary>
    public int PaddingUnitBytes { get; init; }

    /// <summary>For an append, a cut of zeros or a sync: the chain that it belongs to, if any.</summary>
    public WriteChain? Chain { get; init; }

    /// <summary>The bytes to write, which must not change until the work is done.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }

    /// <summary>The offset to read from, or the new length.</summary>
    public long Offset { get; init; }

    /// <summary>The maximum number of bytes to read.</summary>
    public int MaxBytes { get; init; } = int.MaxValue;

    /// <summary>For <see cref="FileVerb.Lock"/>: how long to wait for another process that has the lock.</summary>
    public int PatienceMs { get; init; }

    /// <summary>Set by the host: the result.</summary>
    public FileFault Fault { get; set; }

    /// <summary>Set by a host that may report the work late: <see cref="IHost.Ticks"/> at its end.</summary>
    public long? EndTicks { get; set; }

    /// <summary>Set by the host: the error message of the system.</summary>
    public string Error { get; set; } = "";

    /// <summary>Set by the host: the bytes that were read.</summary>
    public byte[] Result { get; set; } = [];

    /// <summary>Set by the host: the names of the files in the directory.</summary>
    public string[] Names { get; set; } = [];

    /// <summary>Set by the host: the size of the file after the operation, if it is known.</summary>
    public long Size { get; set; }
}
