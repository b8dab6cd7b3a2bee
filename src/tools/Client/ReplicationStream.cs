using System;
using System.IO;
using System.Text;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>
/// Connects to a server as a replica, to save the RDB file of the full synchronization or to show the commands after it. The reply to SYNC
/// is <c>$LENGTH\r\n</c> and that many bytes, or <c>$EOF:MARK\r\n</c> and the bytes up to the 40 bytes of the mark.
/// </summary>
public sealed class ReplicationStream(Connection connection, ToolConsole console)
{
    private const int MarkLength = 40, AskAgainMs = 50;

    private bool _isRequested;

    /// <summary>Called with the length of each received part of the RDB file.</summary>
    public Action<int>? Transferred { get; init; }

    /// <summary>Whether only its owner can read a saved file.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>For how long a replica that has no link to its primary is asked again for the snapshot.</summary>
    public TimeSpan Patience { get; init; }

    /// <summary>Sends REPLCONF; false if the server returns an error, which is printed.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public bool Announce(string setting, string value)
    {
        console.WriteError($"sending REPLCONF {setting} {value}\n");
        Reply reply = connection.Call("REPLCONF", setting, value);
        if (!reply.IsError) return true;
        console.WriteError($"REPLCONF {setting} error: {reply.Text}\n");
        return false;
    }

    /// <summary>Discards the RDB file and passes on each command after it, until the connection is closed. False after an error.</summary>
    public bool ShowCommands(Action<Reply> show)
    {
        try
        {
            if (!TryStart(out long length, out byte[] mark)) return false;
            console.WriteError(length < 0
                ? "SYNC with master, discarding bytes of bulk transfer until EOF marker...\n"
                : $"SYNC with master, discarding {length} bytes of bulk transfer...\n");
            long transferred = Transfer(length, mark, Stream.Null);
            if (length < 0)
            {
                console.WriteError($"SYNC done after {transferred} bytes. Logging commands from master.\n");
            }
            else
            {
                console.WriteError("SYNC done. Logging commands from master.\n");
            }

            ShowStream(show);
            return true;
        }
        catch (ConnectionException e)
        {
            console.WriteError($"Error: {e.Message}\n");
            return false;
        }
    }

    /// <summary>
    /// Passes on each command. An acknowledgement every second keeps the connection alive; after an RDB file with a mark, the first one
    /// also starts the stream.
    /// </summary>
    private void ShowStream(Action<Reply> show)
    {
        while (true)
        {
            while (connection.TryReadBuffered(out Reply command)) show(command);
            console.Flush();
            if (connection.WaitReadable(1000))
            {
                connection.Fill();
                continue;
            }

            connection.Write("REPLCONF", "ACK", "0");
            connection.Flush();
        }
    }

    /// <summary>Asks for a snapshot in the way that reports its beginning, which <see cref="AwaitBegin"/> has to read.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public void Request()
    {
        _isRequested = true;
        connection.Write("PSYNC", "?", "-1");
        connection.Flush();
    }

    /// <summary>Waits until later writes are not in the snapshot. Returns the server's error, or null.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public string? AwaitBegin()
    {
        string line = "";
        while (line.Length == 0) line = ReadLine();
        return line.StartsWith("+FULLRESYNC", StringComparison.Ordinal) ? null : line[1..];
    }

    /// <summary>Saves the RDB file, or writes it to standard output if the name is "-"; returns the exit code.</summary>
    public int SaveDump(string file)
    {
        try
        {
            if (!TryStart(out long length, out byte[] mark)) return 1;
            console.WriteError(length < 0
                ? $"SYNC sent to master, writing bytes of bulk transfer until EOF marker to '{file}'\n"
                : $"SYNC sent to master, writing {length} bytes to '{file}'\n");
            if (file == "-")
            {
                Transfer(length, mark, new ConsoleStream(console));
                console.Flush();
                return 0;
            }

            long transferred = TransferToFile(length, mark, file);
            console.WriteError(length < 0
                ? $"Transfer finished with success after {transferred} bytes\n"
                : "Transfer finished with success.\n");
            return 0;
        }
        catch (ConnectionException)
        {
            console.WriteError("I/O Error reading RDB payload from socket\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string reason = e is DirectoryNotFoundException ? "No such file or directory" : e.Message;
            console.WriteError($"Error writing '{file}': {reason}\n");
        }

        return 1;
    }

    /// <summary>
    /// Writes to a temporary file and renames it at the end, so that an existing file is only replaced by a complete one. Links, devices
    /// and pipes are written to directly.
    /// </summary>
    private long TransferToFile(long length, byte[] mark, string file)
    {
        bool isDirect = Files.Exists(file) && (Files.IsLink(file) || Files.LengthOf(file) == 0);
        string written = isDirect ? file : file + ".part";
        long transferred;
        using (Stream target = IsPrivate ? PrivateFiles.Create(written) : Files.Open(written, FileMode.Create, FileAccess.Write))
        {
            transferred = Transfer(length, mark, target);
            Files.Sync(target);
        }

        if (!isDirect) Files.Move(written, file, overwrite: true);
        return transferred;
    }

    private bool TryStart(out long length, out byte[] mark)
    {
        (length, mark) = (0, []);
        string header = AskForSnapshot();
        long start = Ambient.Timestamp;
        while (header.StartsWith("-NOMASTERLINK", StringComparison.Ordinal) && Ambient.Elapsed(start) < Patience)
        {
            Ambient.Sleep(AskAgainMs);
            header = AskForSnapshot();
        }

        if (header[0] == '-' || TlsRefusal.Matches(header))
        {
            console.WriteError($"SYNC with master failed: {header}\n");
            return false;
        }

        if (header.StartsWith("$EOF:", StringComparison.Ordinal) && header.Length >= 5 + MarkLength)
        {
            length = -1;
            mark = Encoding.Latin1.GetBytes(header.Substring(5, MarkLength));
        }
        else
        {
            length = CNumber.Integer(header[1..]);
        }

        return true;
    }

    private string AskForSnapshot()
    {
        if (!_isRequested) connection.Raw("SYNC\r\n"u8);
        _isRequested = false;
        string header = "";
        while (header.Length == 0) header = ReadLine();
        return header;
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        while (true)
        {
            char c = (char)connection.ReadRaw(1)[0];
            if (c == '\n') return line.ToString().TrimEnd('\r');
            line.Append(c);
        }
    }

    /// <summary>Copies the RDB file; returns its length in bytes, without the mark.</summary>
    private long Transfer(long length, byte[] mark, Stream target)
    {
        if (length >= 0)
        {
            for (long rest = length; rest > 0;)
            {
                ReadOnlySpan<byte> part = connection.ReadRaw((int)Math.Min(rest, 64 * 1024));
                target.Write(part);
                rest -= part.Length;
                Transferred?.Invoke(part.Length);
            }

            return length;
        }

        // The last 40 bytes are held back, because they may be the mark.
        long written = 0;
        var held = new byte[64 * 1024 + MarkLength];
        int count = 0;
        while (true)
        {
            ReadOnlySpan<byte> part = connection.ReadRaw(held.Length - count);
            part.CopyTo(held.AsSpan(count));
            count += part.Length;
            bool ended = count >= MarkLength && held.AsSpan(count - MarkLength, MarkLength).SequenceEqual(mark);
            int ready = Math.Max(0, count - MarkLength);
            target.Write(held, 0, ready);
            written += ready;
            Transferred?.Invoke(ready);
            if (ended) return written;
            Array.Copy(held, ready, held, 0, count - ready);
            count -= ready;
        }
    }

    private sealed class ConsoleStream(ToolConsole console) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count) => console.Write(buffer.AsSpan(offset, count));
        public override void Write(ReadOnlySpan<byte> buffer) => console.Write(buffer);
    }
}
