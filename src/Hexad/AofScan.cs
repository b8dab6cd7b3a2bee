using System;
using System.Globalization;
using System.IO;
using System.Text;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;

namespace Hexad;

/// <summary>
/// Reads the commands of an append-only file as far as they are valid. A transaction is valid when it is complete.
/// </summary>
internal sealed class AofScan(Stream file, long start, long end, AofTimes? times)
{
    private const int MaxLineLength = 64;
    private const int MaxNameLength = 32;
    private const int MaxNoteLength = 2 * KeyGroups.MaxTextLength;
    private readonly BufferedStream _file = new(file, 1 << 20);
    private long _position = start;
    private bool _inTransaction;

    /// <summary>Gets the annotations.</summary>
    public required SumCheck Sums { get; init; }

    /// <summary>A range that is known to be damaged: the file is valid only up to the last command before it.</summary>
    public WrongSum? Wrong { get; init; }

    /// <summary>The number of zeros at the end of the file, which are not read.</summary>
    public long Zeros { get; private init; }

    /// <summary>The offset up to which the file is valid.</summary>
    public long ValidTo { get; private set; }

    /// <summary>The number of the line at which reading has ended; the first one is 1.</summary>
    public long Line { get; private set; } = 1;

    /// <summary>What is wrong after <see cref="ValidTo"/>; empty if nothing is.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>Whether the fault is a well-formed command that this release lacks, so that the file may be valid.</summary>
    public bool HasUnknownCommand { get; private set; }

    /// <summary>The offset of the first timestamp after the requested time; null if there is none.</summary>
    public long? LaterFrom { get; private set; }

    /// <summary>The number of commands after that timestamp.</summary>
    public long LaterCommands { get; private set; }

    /// <summary>Reads a file up to its end, its first fault, or the first range with a wrong checksum.</summary>
    public static AofScan Of(Stream file, long start, AofTimes? times, bool mayBePadded)
    {
        long size = file.Length;
        long end = mayBePadded && start == 0 && AofPadding.DataLength(file) is > 0 and var dataLength ? dataLength : size;
        var sums = new SumCheck();
        byte[] piece = new byte[BlockSums.BlockBytes];
        file.Position = 0;
        // Commands behind a snapshot in the same file are of servers without checksums.
        while (start == 0 && file.Read(piece, 0, (int)Math.Min(piece.Length, end - file.Position)) is > 0 and var length)
            sums.Add(piece.AsSpan(0, length));
        var scan = new AofScan(file, start, end, times) { Sums = sums, Zeros = Math.Max(0, size - end) };
        scan.Run();
        if ((sums.WrongOutsideValues(scan.ValidTo) ?? FirstWrongBlock(file, sums, piece)) is not { } wrong) return scan;
        scan = new AofScan(file, start, end, times) { Sums = new SumCheck(), Wrong = wrong };
        scan.Run();
        return scan;
    }

    private static WrongSum? FirstWrongBlock(Stream file, SumCheck sums, byte[] buffer)
    {
        foreach (Block block in sums.UnconfirmedBlocks(allowsEdits: true))
        {
            file.Position = block.Offset;
            Span<byte> bytes = buffer.AsSpan(0, block.Length);
            if (file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) != bytes.Length || Crc64.Of(bytes) != block.Crc)
                return new WrongSum(block.Offset, block.End);
        }

        return null;
    }

    private void Run()
    {
        file.Position = _position;
        while (Fault.Length == 0)
        {
            if (_position > Wrong?.From)
            {
                Fault = $"{Wrong}";
                return;
            }

            if (!_inTransaction) ValidTo = _position;
            int first = Byte();
            if (first < 0)
            {
                if (_inTransaction) Fault = "Reached EOF before reading EXEC for MULTI";
                return;
            }

            if (first == '#')
            {
                string note = ReadLine(MaxNoteLength);
                Sums.TakeAnnotation(Encoding.Latin1.GetBytes($"#{note}\r\n"));
                if (times is null || !note.StartsWith("TS:", StringComparison.Ordinal)) continue;
                if (!long.TryParse(note.AsSpan(3), CultureInfo.InvariantCulture, out long at)) continue;
                times.NoteTimestamp(at);
                if (at > times.Until) LaterFrom ??= ValidTo;
            }
            else if (first == '*')
            {
                Command();
                if (LaterFrom is not null) LaterCommands++;
            }
            else
            {
                Fault = "format error";
            }
        }
    }

    private void Command()
    {
        if (!TryNumber(out long count) || count < 1)
        {
            Fail("a number of arguments was expected");
            return;
        }

        string name = "";
        string subcommand = "";
        for (long i = 0; i < count && Fault.Length == 0; i++)
        {
            if (Byte() != '$' || !TryNumber(out long length) || length < 0)
            {
                Fail("the length of an argument was expected");
                return;
            }

            string text = Argument(length);
            if (i == 0) name = text;
            if (i == 1) subcommand = text;
        }

        if (Fault.Length > 0) return;
        if (!IsCommand(name, subcommand)) (Fault, HasUnknownCommand) = ($"Unknown command '{name}'", true);
        else if (name.Equals("MULTI", StringComparison.OrdinalIgnoreCase))
        {
            if (_inTransaction) Fault = "Unexpected MULTI in AOF";
            _inTransaction = true;
        }
        else if (name.Equals("EXEC", StringComparison.OrdinalIgnoreCase))
        {
            if (!_inTransaction) Fault = "Unexpected EXEC in AOF";
            _inTransaction = false;
        }
    }

    private static bool IsCommand(string name, string subcommand) =>
        CommandTable.Find(Encoding.Latin1.GetBytes(name)) is { } row
        && (row.Subcommands is null || subcommand.Length == 0 || row.Subcommands.Find(Encoding.Latin1.GetBytes(subcommand)) is not null);

    // Only short arguments are needed, for the names of commands.
    private string Argument(long length)
    {
        var text = new StringBuilder();
        for (long i = 0; i < length; i++)
        {
            int next = Byte();
            if (next < 0)
            {
                Fault = $"Expected to read {length + 2} bytes, got {i} bytes";
                return "";
            }

            if (i < MaxNameLength) text.Append((char)next);
        }

        if (Byte() != '\r' || Byte() != '\n') Fail("an argument is longer than its length");
        else Line++;
        return text.ToString();
    }

    private bool TryNumber(out long number) =>
        long.TryParse(ReadLine(MaxLineLength), NumberStyles.Integer, CultureInfo.InvariantCulture, out number);

    private string ReadLine(int longest)
    {
        var text = new StringBuilder();
        for (int next = Byte(); next >= 0 && text.Length < longest; next = Byte())
        {
            if (next == '\n')
            {
                Line++;
                return text.ToString().TrimEnd('\r');
            }

            if (next == 0) Fail("a line has zero bytes");
            text.Append((char)next);
        }

        if (_position >= end && Zeros > 0) Fail("a line does not end");
        return "";
    }

    private void Fail(string why)
    {
        if (Fault.Length == 0) Fault = _position >= end ? "unexpected end of the file" : why;
    }

    private int Byte()
    {
        int next = _position < end ? _file.ReadByte() : -1;
        if (next >= 0) _position++;
        return next;
    }
}
