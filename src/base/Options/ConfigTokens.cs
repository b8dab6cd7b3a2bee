// Splits a line of a configuration file into arguments, and quotes an argument so that it reads back the same.
//
//   argument  :=  bare characters, up to a space
//              |  "…"   with \n \r \t \a \b \\ \" and \xHH
//              |  '…'   with \' only
//
// A closing quote must be followed by a space or the end of the line. \xHH is one byte. Arguments are any bytes (LosslessUtf8).
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>The quoting rules of configuration files.</summary>
public static class ConfigTokens
{
    /// <summary>The arguments of a line; null if a quote is not closed.</summary>
    public static string[]? Split(string line)
    {
        List<string> arguments = [];
        List<byte> argument = [];
        byte[] bytes = LosslessUtf8.GetBytes(line);
        int at = 0;
        while (true)
        {
            while (at < bytes.Length && IsSpace(bytes[at])) at++;
            if (at == bytes.Length) return [.. arguments];
            argument.Clear();
            if (!ReadArgument(bytes, ref at, argument)) return null;
            arguments.Add(LosslessUtf8.GetString([.. argument]));
        }
    }

    /// <summary>The argument in double quotes, with escapes for everything but printable ASCII.</summary>
    public static string Quote(string argument)
    {
        StringBuilder text = new("\"");
        foreach (byte b in LosslessUtf8.GetBytes(argument))
        {
            switch (b)
            {
                case (byte)'\\' or (byte)'"': text.Append('\\').Append((char)b); break;
                case (byte)'\n': text.Append("\\n"); break;
                case (byte)'\r': text.Append("\\r"); break;
                case (byte)'\t': text.Append("\\t"); break;
                case 7: text.Append("\\a"); break;
                case 8: text.Append("\\b"); break;
                case >= 0x20 and < 0x7f: text.Append((char)b); break;
                default: text.Append("\\x").Append(b.ToString("x2", CultureInfo.InvariantCulture)); break;
            }
        }

        return text.Append('"').ToString();
    }

    /// <summary>The argument as it is if it reads back the same, else in quotes.</summary>
    public static string QuoteIfNeeded(string argument) =>
        argument.Length == 0 || argument.AsSpan().ContainsAnyExceptInRange('!', '~') || argument.AsSpan().ContainsAny('"', '\'')
            ? Quote(argument) : argument;

    private static bool ReadArgument(byte[] line, ref int at, List<byte> argument)
    {
        while (at < line.Length && !IsSpace(line[at]))
        {
            byte b = line[at];
            if (b is not ((byte)'"' or (byte)'\''))
            {
                argument.Add(b);
                at++;
                continue;
            }

            at++;
            bool closed = b == '"' ? ReadDoubleQuoted(line, ref at, argument) : ReadSingleQuoted(line, ref at, argument);
            if (!closed) return false;
            return at == line.Length || IsSpace(line[at]);
        }

        return true;
    }

    private static bool ReadDoubleQuoted(byte[] line, ref int at, List<byte> argument)
    {
        while (at < line.Length)
        {
            byte b = line[at++];
            if (b == '"') return true;
            if (b != '\\' || at == line.Length)
            {
                argument.Add(b);
                continue;
            }

            if (line[at] == 'x' && at + 2 < line.Length && IsHex(line[at + 1]) && IsHex(line[at + 2]))
            {
                argument.Add(byte.Parse(Encoding.ASCII.GetString(line, at + 1, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
                at += 3;
                continue;
            }

            argument.Add((char)line[at++] switch
            {
                'n' => (byte)'\n',
                'r' => (byte)'\r',
                't' => (byte)'\t',
                'b' => 8,
                'a' => 7,
                char other => (byte)other,
            });
        }

        return false;
    }

    private static bool ReadSingleQuoted(byte[] line, ref int at, List<byte> argument)
    {
        while (at < line.Length)
        {
            byte b = line[at++];
            if (b == '\'') return true;
            if (b == '\\' && at < line.Length && line[at] == '\'') b = line[at++];
            argument.Add(b);
        }

        return false;
    }

    private static bool IsSpace(byte b) => b is (byte)' ' or (byte)'\n' or (byte)'\r' or (byte)'\t' or 0 or 11 or 12;

    private static bool IsHex(byte b) => char.IsAsciiHexDigit((char)b);
}
