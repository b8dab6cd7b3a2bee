using System;
using System.IO;
using System.Linq;
using System.Text;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// The file in which a machine notes who has got or changed secrets, and when. Only the service writes it: it could not append to a file
/// of root, and a link in its directory could lead root to any file. A failure is a warning, so that a full disk prevents no revocation.
/// </summary>
internal static class AuditLog
{
    public const string FileName = "audit.log";

    /// <summary>The request with which a command hands its line to the service.</summary>
    public const string Request = "AUDIT";

    private const int LockMs = 3000, LockPauseMs = 10, MaxFileBytes = 4 << 20;

    /// <param name="machine">This machine.</param>
    /// <param name="action">What has happened, without any secret.</param>
    /// <param name="origin">In the service: the address of the caller. Null in a command that was typed on this machine.</param>
    /// <param name="user">In the worker of an operation: the <see cref="Operator"/> of its command.</param>
    public static void Write(MachineDirectory machine, string action, string? origin = null, string? user = null)
    {
        try
        {
            if (origin is null) Peers.CallOwn(machine, Request, $"{action}, by {user ?? Operator}");
            else Append(machine, $"{action} from {origin}");
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            ToolConsole console = MachineSystem.Current.OpenConsole().OnStandardError();
            console.OutlivesOutput = true;
            console.WriteLine($"Warning: {FileName} lacks '{OneLine(action)}' from {origin ?? Operator}: {e.Message}");
            console.Flush();
        }
    }

    /// <summary>Answers <see cref="Request"/>.</summary>
    public static string[] Answer(MachineDirectory machine, string action, string origin)
    {
        Write(machine, action, origin);
        return [];
    }

    /// <summary>Notes a token that a command is about to print, and returns it.</summary>
    public static JoinToken Issued(MachineDirectory machine, JoinToken token)
    {
        Write(machine, $"issued {NameOf(token)}");
        return token;
    }

    /// <summary>A token is named by its expiration, so that a join can be traced to whoever has issued its token.</summary>
    public static string NameOf(JoinToken token) => $"a token that expires at {TimeText.Of(token.ExpirationUnixSeconds * 1000)}";

    public static string Operator => Ambient.Variable("SUDO_USER") is { Length: > 0 } caller
        ? $"{caller} as {MachineSystem.Current.UserName}" : MachineSystem.Current.UserName;

    private static string OneLine(string text) => string.Concat(text.Select(static c => char.IsControl(c) ? ' ' : c));

    private static void Append(MachineDirectory machine, string text)
    {
        string path = machine.PathOf(FileName);
        bool isNew = !Files.Exists(path);
        using Stream file = OpenAlone(path);
        if (file.Length >= MaxFileBytes) MoveContents(file, $"{path}.1");
        file.Seek(0, SeekOrigin.End);
        file.Write(Encoding.UTF8.GetBytes($"{TimeText.Of(Ambient.UnixMs)} {OneLine(text)}\n"));
        Files.Sync(file);
        if (isNew) Files.SyncFolder(machine.Root);
    }

    // The file is its own lock, so it is not renamed.
    private static void MoveContents(Stream file, string target)
    {
        byte[] contents = new byte[file.Length];
        file.ReadExactly(contents);
        PrivateFiles.Replace(target, contents);
        file.SetLength(0);
    }

    private static Stream OpenAlone(string path)
    {
        for (long endMs = Ambient.NowMs + LockMs; ; Ambient.Sleep(LockPauseMs))
        {
            try
            {
                return Files.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (Files.Exists(path) && Ambient.NowMs < endMs)
            {
                // Another request is writing its line.
            }
        }
    }
}
