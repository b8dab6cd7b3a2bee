using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using System.Threading;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>Scans all keys of a database with SCAN.</summary>
public sealed class KeyScan(Connection connection, CliOptions options)
{
    private const int PauseEveryPages = 100;
    private ulong _cursor;
    private long _pages;

    /// <summary>The cursor of the next SCAN; 0 at the start and at the end.</summary>
    public ulong Cursor { get => _cursor; init => _cursor = value; }

    /// <summary>Returns the keys of the next SCAN, which may be none; null at the end.</summary>
    /// <exception cref="ConnectionException">The connection failed, or SCAN returned an error.</exception>
    public IReadOnlyList<Reply>? Next()
    {
        if (_pages > 0 && _cursor == 0) return null;
        var command = new List<byte[]> { "SCAN"u8.ToArray(), Encoding.ASCII.GetBytes(_cursor.ToString(CultureInfo.InvariantCulture)) };
        if (options.Pattern is not null) command.AddRange(["MATCH"u8.ToArray(), options.Pattern]);
        if (options.ScanCount > 0) command.AddRange(["COUNT"u8.ToArray(), Encoding.ASCII.GetBytes(options.ScanCount.ToString())]);
        Reply reply = connection.Call([.. command]);
        if (reply.IsError) throw new ConnectionException(ConnectionFault.Protocol, $"SCAN error: {reply.Text}");
        if (reply.Elements.Count != 2 || !ulong.TryParse(reply.Elements[0].Text, out _cursor))
            throw new ConnectionException(ConnectionFault.Protocol, "Invalid element count from SCAN!");
        _pages++;
        return reply.Elements[1].Elements;
    }

    /// <summary>Lets a replica in a cluster reply to commands with keys, instead of redirecting them.</summary>
    /// <remarks>Servers outside cluster mode refuse READONLY, and do not need it. Where it is needed, the next command fails.</remarks>
    public void AllowReplica() => connection.Call("READONLY");

    /// <summary>Sleeps for the interval of the options after every 100 SCAN commands.</summary>
    public void Rest()
    {
        if (options.IntervalUs > 0 && _pages % PauseEveryPages == 0) Thread.Sleep(TimeSpan.FromMicroseconds(options.IntervalUs));
    }

    /// <summary>The number of keys of the database.</summary>
    /// <exception cref="ConnectionException">The connection failed, or DBSIZE returned an error.</exception>
    public long CountKeys()
    {
        Reply reply = connection.Call("DBSIZE");
        return reply.IsError
            ? throw new ConnectionException(ConnectionFault.Protocol, $"Couldn't determine DBSIZE: {reply.Text}")
            : reply.Integer;
    }

    /// <summary>Prints all keys, one on each line; returns the exit code.</summary>
    /// <exception cref="ConnectionException">The connection failed, or SCAN returned an error.</exception>
    public static int PrintAll(Connection connection, CliOptions options, ToolConsole console)
    {
        var scan = new KeyScan(connection, options);
        while (scan.Next() is { } page)
        {
            foreach (Reply key in page)
            {
                if (options.Output == OutputMode.Standard) console.Write(QuotedText.Quote(key.Bytes));
                else console.Write(key.Bytes);
                console.Write("\n");
            }

            console.Flush();
            if (options.IntervalUs > 0) Thread.Sleep(TimeSpan.FromMicroseconds(options.IntervalUs));
        }

        return 0;
    }
}
