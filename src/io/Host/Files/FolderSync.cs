using System;
using System.Threading;
using Hexad.Host.Native;

namespace Hexad.Host.Files;

/// <summary>
/// Syncs directories, so that new names survive a power failure. Some network and FUSE file systems cannot do that: it is reported once,
/// and is no error.
/// </summary>
internal sealed class FolderSync(Action<string> warn)
{
    private int _hasWarned;

    /// <summary>Syncs a directory; from any thread.</summary>
    internal SystemError Sync(string folder)
    {
        SystemError error = FileSystem.Shared.SyncFolder(folder);
        if (error is not (SystemError.Invalid or SystemError.NotSupported or SystemError.BadDescriptor)) return error;
        if (Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            warn($"The file system of {folder} cannot sync directories ({error.Text()}). After a power failure, a file that has just been "
                + "created or replaced may be missing, or have its previous content.");
        }

        return SystemError.None;
    }
}
