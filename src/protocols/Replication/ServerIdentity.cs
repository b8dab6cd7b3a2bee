using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;

namespace Hexad.Replication;

/// <summary>
/// What a server says about itself in its reply to HELLO, which every user may call:
///
///     server NAME version TEXT … modules [[name NAME ver NUMBER …] …]
/// </summary>
public sealed class ServerIdentity
{
    private const int MaxBytes = 64 * 1024;

    private readonly List<string> _values = [];
    private readonly StringBuilder _text = new();
    private long _valuesLeft = 1;
    private int _bulkLength = -1;
    private int _bytes;

    /// <summary>Whether the whole reply has been read.</summary>
    public bool IsComplete => _valuesLeft == 0;

    /// <summary>Whether it is no reply of RESP2, or too long.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>"redis" or "valkey"; null if the server has refused the command.</summary>
    public string? Server => After("server");

    public string Version => After("version") ?? "";

    /// <summary>The version of a module, such as 20814 for 2.8.14; null if the server lacks it.</summary>
    public int? VersionOf(string module)
    {
        for (int i = 0; i + 3 < _values.Count; i++)
        {
            if (_values[i] == "name" && _values[i + 1] == module && _values[i + 2] == "ver")
                return int.TryParse(_values[i + 3], CultureInfo.InvariantCulture, out int version) ? version : 0;
        }

        return null;
    }

    /// <summary>Reads the next byte of the reply.</summary>
    public void Take(byte next)
    {
        IsMalformed |= ++_bytes > MaxBytes;
        _text.Append((char)next);
        if (_bulkLength >= 0 ? _text.Length < _bulkLength + 2 : next != '\n') return;
        string line = _text.ToString(0, Math.Max(0, _text.Length - 2));
        _text.Clear();
        if (_bulkLength >= 0) Add(line);
        else if (line is ['+' or '-' or ':', ..]) Add(line[1..]);
        else if (line is not ['*' or '$', .. var digits] || !ushort.TryParse(digits, CultureInfo.InvariantCulture, out ushort count))
            IsMalformed = true;
        else if (line[0] == '*') _valuesLeft += count - 1;
        else _bulkLength = count;
    }

    private void Add(string value)
    {
        _values.Add(value);
        (_bulkLength, _valuesLeft) = (-1, _valuesLeft - 1);
    }

    private string? After(string name) => _values.IndexOf(name) is >= 0 and var at && at + 1 < _values.Count ? _values[at + 1] : null;
}
