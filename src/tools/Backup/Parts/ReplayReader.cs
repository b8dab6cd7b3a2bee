using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Text;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Reads the commands that a <see cref="ShardReplay"/> has written. An annotation is a command without arguments.</summary>
internal sealed class ReplayReader(string path) : IDisposable
{
    private const int LineEndBytes = 2;

    private readonly Stream _file = Files.OpenRead(path);
    private readonly List<Range> _arguments = [];
    private byte[] _buffer = new byte[DumpFacts.PieceBytes];
    private int _start, _length, _filled;

    /// <summary>The command as the file has it.</summary>
    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(_start, _length);

    /// <summary>Its first argument, in upper case.</summary>
    public string Name { get; private set; } = "";

    public int Count => _arguments.Count;

    /// <summary>The SELECT that holds for it. It is the same array until the next one.</summary>
    public byte[] Selection { get; private set; } = [];

    private Span<byte> Unread => _buffer.AsSpan((_start + _length).._filled);

    public ReadOnlySpan<byte> this[int index] => Bytes[_arguments[index]];

    /// <summary>Goes to the next command that is no SELECT; false at the end.</summary>
    public bool MoveNext()
    {
        while (true)
        {
            (_start, _length) = (_start + _length, 0);
            if (Unread.IsEmpty && !TryFill()) return false;
            ReadCommand();
            if (Name != "SELECT") return true;
            Selection = Bytes.ToArray();
        }
    }

    public void Dispose() => _file.Dispose();

    private static int NumberIn(ReadOnlySpan<byte> line) => int.TryParse(line[1..], CultureInfo.InvariantCulture, out int number)
        ? number : throw new InvalidDataException("A change is no command.");

    private void ReadCommand()
    {
        _arguments.Clear();
        ReadOnlySpan<byte> head = ReadLine();
        for (int left = head[0] == '#' ? 0 : NumberIn(head); left > 0; left--)
        {
            int length = NumberIn(ReadLine());
            while (Unread.Length < length + LineEndBytes) Fill();
            _arguments.Add(_length..(_length + length));
            _length += length + LineEndBytes;
        }

        if (Count == 0) Name = "";
        else if (!Ascii.EqualsIgnoreCase(this[0], Name)) Name = Encoding.Latin1.GetString(this[0]).ToUpperInvariant();
    }

    private ReadOnlySpan<byte> ReadLine()
    {
        int length;
        while ((length = Unread.IndexOf("\r\n"u8)) < 0) Fill();
        ReadOnlySpan<byte> line = Unread[..length];
        _length += length + LineEndBytes;
        return line;
    }

    private void Fill()
    {
        if (!TryFill()) throw new InvalidDataException("The last change is cut off.");
    }

    private bool TryFill()
    {
        _buffer.AsSpan(_start.._filled).CopyTo(_buffer);
        (_start, _filled) = (0, _filled - _start);
        if (_filled == _buffer.Length) Array.Resize(ref _buffer, (int)Math.Min(2L * _filled, Array.MaxLength));
        int count = _file.Read(_buffer.AsSpan(_filled));
        _filled += count;
        return count > 0;
    }
}
