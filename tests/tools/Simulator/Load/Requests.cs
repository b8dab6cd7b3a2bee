using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Simulator.Load;

/// <summary>Requests as RESP writes them.</summary>
public static class Requests
{
    public static byte[] Encode(params string[] arguments)
    {
        var text = new StringBuilder($"*{arguments.Length}\r\n");
        foreach (string argument in arguments) text.Append($"${argument.Length}\r\n").Append(argument).Append("\r\n");
        return Encoding.Latin1.GetBytes(text.ToString());
    }

    /// <summary>Returns the requests in a piece of a stream; none unless it begins and ends between two.</summary>
    public static List<string[]> Decode(ReadOnlySpan<byte> bytes)
    {
        var requests = new List<string[]>();
        while (!bytes.IsEmpty)
        {
            if (!TryReadLength(ref bytes, '*', out int count) || count == 0) return [];
            string[] arguments = new string[count];
            for (int i = 0; i < count; i++)
            {
                if (!TryReadLength(ref bytes, '$', out int length) || length + 2 > bytes.Length) return [];
                arguments[i] = Encoding.Latin1.GetString(bytes[..length]);
                bytes = bytes[(length + 2)..];
            }

            requests.Add(arguments);
        }

        return requests;
    }

    private static bool TryReadLength(ref ReadOnlySpan<byte> bytes, char sign, out int length)
    {
        length = 0;
        int end = bytes.IndexOf("\r\n"u8);
        if (end < 2 || bytes[0] != sign || !int.TryParse(bytes[1..end], out length) || length < 0 || length > bytes.Length) return false;
        bytes = bytes[(end + 2)..];
        return true;
    }
}
