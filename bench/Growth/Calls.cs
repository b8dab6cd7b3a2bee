using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Growth;

/// <summary>Calls that must succeed.</summary>
internal static class Calls
{
    private const int InFlight = 256;

    /// <summary>Sends a command whose arguments are separated by spaces.</summary>
    public static Reply Run(this Connection connection, string line) => Checked(connection.Call(line.Split(' ')), line);

    /// <summary>Sends commands in a pipeline.</summary>
    public static void Run(this Connection connection, IEnumerable<byte[][]> calls)
    {
        var names = new Queue<string>();
        foreach (byte[][] call in calls)
        {
            connection.Write(call);
            names.Enqueue(System.Text.Encoding.ASCII.GetString(call[0]));
            if (names.Count % 16 == 0) connection.Flush();
            if (names.Count < InFlight) continue;
            while (names.Count > InFlight / 2) Checked(connection.Read(), names.Dequeue());
        }

        while (names.Count > 0) Checked(connection.Read(), names.Dequeue());
    }

    /// <summary>A field of INFO.</summary>
    public static string Info(this Connection connection, string section, string name) =>
        ServerProcess.FieldOf(connection.Run("INFO " + section).Text, name);

    private static Reply Checked(Reply reply, string call) =>
        reply.IsError ? throw new InvalidOperationException($"{call}: {reply.Text}") : reply;
}
