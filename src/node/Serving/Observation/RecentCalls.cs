using System;
using System.Collections.Generic;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>
/// The last commands and their clients, for crash reports; costs one store per call. Arguments are not recorded: they may be secret, or
/// overwritten by then.
/// </summary>
public sealed class RecentCalls
{
    private const int Kept = 32;
    private readonly (long Session, int Row)[] _calls = new (long, int)[Kept];
    private long _count;

    /// <summary>The number of calls that have begun, and the id of the last one's command.</summary>
    internal (long Count, int Row) Latest => (_count, _calls[(int)(_count - 1) & (Kept - 1)].Row);

    /// <summary>A call begins.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Note(CommandRow row, long session)
    {
        _calls[(int)_count++ & (Kept - 1)] = (session, row.Id);
    }

    /// <summary>A line for each, the latest first.</summary>
    public string Text(CommandSet commands)
    {
        var text = new StringBuilder();
        for (long i = _count - 1; i >= Math.Max(0, _count - Kept); i--)
        {
            (long session, int id) = _calls[(int)i & (Kept - 1)];
            text.Append(CultureInfo.InvariantCulture, $"  client id={session} {commands.WithId(id)?.FullName}\n");
        }

        return text.ToString();
    }
}
