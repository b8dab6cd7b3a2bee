using System;
using System.IO;
using Hexad.Core;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Hexad.Host.Process;
using Hexad.Serving.Seam;

namespace Hexad.Host.Sockets;

/// <summary>The file of a unix socket: who may open it.</summary>
internal static unsafe class UnixSocketFile
{
    private const uint SameUser = uint.MaxValue;

    /// <summary>
    /// Gives it its mode and its group; null, or what the system had against the group. Without a path, it is another kind of socket.
    /// </summary>
    internal static string? Dress(string? path, Listener listener)
    {
        if (path is null) return null;
        if (!Platform.IsNative) return DressPortably(path, listener);
        if (listener.UnixMode != 0) LibC.ChangeMode(path, (uint)listener.UnixMode);
        if (listener.UnixGroup is not { Length: > 0 } name) return null;
        LibC.GroupEntry* group = LibC.FindGroup(name);
        if (group == null) return $"the group '{name}' (unixsocketgroup) does not exist";
        return LibC.ChangeOwner(path, SameUser, group->Number) == 0 ? null
            : $"can't change the group of the Unix socket to '{name}': {LibC.Error.Text()}";
    }

    /// <summary>Deletes it, if it exists.</summary>
    internal static void Delete(string path) => FileSystem.Shared.Delete(path);

    private static string? DressPortably(string path, Listener listener)
    {
        if (listener.UnixGroup is { Length: > 0 }) return PortableProcess.Lacks("unixsocketgroup");
        if (listener.UnixMode == 0) return null;
        if (OperatingSystem.IsWindows()) return PortableProcess.Lacks("unixsocketperm");
        try
        {
            File.SetUnixFileMode(path, (UnixFileMode)listener.UnixMode);
            return null;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return $"can't change the permissions of the Unix socket: {error.Text()}";
        }
    }
}
