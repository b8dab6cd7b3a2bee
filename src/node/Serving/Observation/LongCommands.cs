using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// The last command of a client that has kept all others waiting for over a second. A transaction or script counts as one command. Unlike
/// the slow log, this cannot be switched off, and has no arguments: <c>hexad status</c> prints it.
/// </summary>
public sealed class LongCommands
{
    internal const long FromNs = 1_000_000_000;

    private const int MaxNameBytes = 64;

    private (string Command, long DurationMs, MonotonicMs EndedAt, string Client) _last;
    private long _count;

    /// <summary>Adds its lines to INFO stats.</summary>
    public void AddInfo(InfoText text, MonotonicMs now)
    {
        text.Line("long_commands", _count);
        if (_count == 0 || text.IsForMetrics) return;
        text.Line("long_command_name", _last.Command);
        text.Line("long_command_duration_ms", _last.DurationMs);
        text.Line("long_command_age_ms", Math.Max(0, now - _last.EndedAt));
        text.Line("long_command_client", _last.Client);
    }

    internal void Add(Session client, CommandRow row, long durationNs, MonotonicMs endedAt)
    {
        string name = Encoding.ASCII.GetString(client.Name.AsSpan(0, Math.Min(client.Name.Length, MaxNameBytes)));
        // Client libraries split a value of INFO at these characters.
        name = name.Replace(',', '_').Replace('=', '_');
        _last = (row.FullName, durationNs / 1_000_000, endedAt, name.Length == 0 ? client.PeerText : $"{client.PeerText} ({name})");
        _count++;
    }
}
