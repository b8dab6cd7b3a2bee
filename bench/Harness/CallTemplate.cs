using System;
using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;

namespace Hexad.Bench.Harness;

/// <summary>What the placeholders of one call stand for.</summary>
public readonly record struct Draw(DataSize Size, long Serial, long Key, long Element)
{
    private const long KeyStep = 2_654_435_761, ElementStep = 1_000_003;

    /// <summary>
    /// The draw with this number. Both steps are prime, so successive draws visit all keys, or all elements of large keys, before one
    /// comes again.
    /// </summary>
    public static Draw Numbered(DataSize size, long serial) => new(size, serial, serial * KeyStep % size.Keys,
        (size.Keys >= size.Elements ? Mixed(serial) : serial * ElementStep) % size.Elements);

    /// <summary>The draw for a repetition within a call: another key, and the next element.</summary>
    public Draw Repeated(int turn) =>
        this with { Key = (Key + (turn * ElementStep)) % Size.Keys, Element = (Element + turn) % Size.Elements };

    /// <summary>A number that looks random, and is not negative.</summary>
    public static long Mixed(long number)
    {
        ulong bits = ((ulong)number + 1) * 0x9E3779B97F4A7C15;
        return (long)(((bits ^ (bits >> 31)) * 0xBF58476D1CE4E5B9) >> 20);
    }
}

/// <summary>One or more commands with placeholders, as cases.txt describes them. They are encoded as RESP for each draw.</summary>
public sealed partial class CallTemplate
{
    private readonly List<List<Argument>> _commands = [[]];
    private readonly ArrayBufferWriter<byte> _argument = new();

    /// <summary>Parses the commands.</summary>
    public CallTemplate(string text)
    {
        int repeats = 0, start = 0;
        foreach (string word in Word().Matches(text).Select(static match => match.Value))
        {
            List<Argument> command = _commands[^1];
            if (word == ";") _commands.Add([]);
            else if (word[0] == '(' && word.EndsWith('x')) (repeats, start) = (int.Parse(word[1..^1]), command.Count);
            else if (word == ")") Repeat(command, start, repeats);
            else command.Add(new Argument([.. Placeholder().Split(word.Trim('\'').Replace("\\n", "\n")).SelectMany(PieceOf)], 0));
        }
    }

    /// <summary>The number of commands, and so of replies.</summary>
    public int Count => _commands.Count;

    /// <summary>The name of each command and its first argument, in lower case.</summary>
    public IEnumerable<(string Command, string Argument)> Names =>
        _commands.Select(static words => (Lower(words[0]), words.Count > 1 ? Lower(words[1]) : ""));

    /// <summary>Appends the commands for a draw.</summary>
    public void Write(ArrayBufferWriter<byte> output, Draw draw, ReadOnlySpan<byte> payload = default)
    {
        foreach (List<Argument> command in _commands)
        {
            Header(output, "*"u8, command.Count);
            for (int i = 0; i < command.Count; i++)
            {
                _argument.ResetWrittenCount();
                foreach (Piece piece in command[i].Pieces)
                {
                    if (piece.Letter == 'p') _argument.Write(payload);
                    else if (piece.Letter == '\0') _argument.Write(piece.Text);
                    else Expand(piece.Letter, char.IsUpper(piece.Letter) ? draw.Repeated(command[i].Turn) : draw, i);
                }

                Header(output, "$"u8, _argument.WrittenCount);
                output.Write(_argument.WrittenSpan);
                output.Write("\r\n"u8);
            }
        }
    }

    private void Expand(char letter, Draw draw, int position)
    {
        switch (char.ToLowerInvariant(letter))
        {
            case 'k': Number(_argument, "key:"u8, draw.Key, "D12"); break;
            case 'j': Number(_argument, "key:"u8, draw.Key ^ 1, "D12"); break;
            case 'e': Number(_argument, [], draw.Element); break;
            case 'm': Number(_argument, "element:"u8, draw.Element, "D6"); break;
            case 'o': Number(_argument, [], draw.Element + ((draw.Key & 1) * draw.Size.Elements / 2)); break;
            case 'n': Number(_argument, [], draw.Serial); break;
            case 's': Number(_argument, [], draw.Size.Elements); break;
            case 'd': Number(_argument, [], Draw.Mixed((draw.Element * 1024) + position) % 1_000_000, "D6"); break;
            case 'f': Number(_argument, [], Draw.Mixed(draw.Element) % 1_000_000 / 7.0); break;
            case 'v':
                _argument.GetSpan(draw.Size.Elements)[..draw.Size.Elements].Fill((byte)'x');
                _argument.Advance(draw.Size.Elements);
                break;
            default: throw new InvalidDataException($"unknown placeholder ${letter}");
        }
    }

    private static void Header(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> type, long count)
    {
        Number(output, type, count);
        output.Write("\r\n"u8);
    }

    private static void Number<T>(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> prefix, T number, string format = "")
        where T : IUtf8SpanFormattable
    {
        output.Write(prefix);
        number.TryFormat(output.GetSpan(32), out int length, format, null);
        output.Advance(length);
    }

    private static void Repeat(List<Argument> command, int start, int repeats)
    {
        List<Argument> once = command[start..];
        for (int turn = 1; turn < repeats; turn++) command.AddRange(once.Select(argument => argument with { Turn = turn }));
    }

    private static Piece[] PieceOf(string text) => text switch
    {
        "" => [],
        ['$', char letter] when char.IsAsciiLetter(letter) => [new Piece(letter, [])],
        _ => [new Piece('\0', Encoding.ASCII.GetBytes(text))],
    };

    private static string Lower(Argument argument) =>
        Encoding.ASCII.GetString([.. argument.Pieces.SelectMany(static piece => piece.Text)]).ToLowerInvariant();

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(\$[A-Za-z])")]
    private static partial Regex Placeholder();

    private readonly record struct Piece(char Letter, byte[] Text);

    private readonly record struct Argument(Piece[] Pieces, int Turn);
}
