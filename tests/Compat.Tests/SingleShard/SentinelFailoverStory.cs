using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>What clients see of a group from now on: the events of its first and last sentinel, and the ends of connections.</summary>
internal sealed partial class SentinelFailoverStory : IDisposable
{
    private readonly SentinelGroup _group;
    private readonly List<Connection> _listeners = [];
    private readonly Dictionary<string, Connection> _clients = [];
    private readonly SortedSet<string> _events = new(StringComparer.Ordinal), _closed = new(StringComparer.Ordinal);

    public SentinelFailoverStory(SentinelGroup group)
    {
        _group = group;
        foreach (int i in (int[])[0, 2])
        {
            _listeners.Add(SentinelPair.Open(group.Sentinels[i]));
            _listeners[^1].Call("PSUBSCRIBE", "*");
        }
    }

    /// <summary>Channel and message, with the number of a machine for its ports, and without ids and epochs.</summary>
    public string[] Events
    {
        get
        {
            foreach (Reply message in _listeners.SelectMany(Arrived))
                _events.Add($"{message.Elements[2].Text} {Varying().Replace(message.Elements[3].Text, match => NameOf(match.Value))}");
            return [.. _events];
        }
    }

    /// <summary>The names of the clients whose connections have ended.</summary>
    public string[] Closed
    {
        get
        {
            foreach ((string name, Connection client) in _clients.Where(client => !_closed.Contains(client.Key)))
            {
                try
                {
                    _ = Arrived(client);
                }
                catch (ConnectionException)
                {
                    _closed.Add(name);
                }
            }

            return [.. _closed];
        }
    }

    /// <summary>Connects a client, which sends one command and then nothing.</summary>
    public void Connect(string name, int server, string command)
    {
        Connection client = _clients[name] = SentinelPair.Open(_group.Servers[server]);
        client.Call("PING");
        client.Write(command.Split(' '));
        client.Flush();
    }

    public void Dispose()
    {
        foreach (Connection connection in _listeners.Concat(_clients.Values)) connection.Dispose();
    }

    private static List<Reply> Arrived(Connection connection)
    {
        List<Reply> replies = [];
        while (true)
        {
            if (connection.TryReadBuffered(out Reply reply)) replies.Add(reply);
            else if (connection.WaitReadable(0)) connection.Fill();
            else return replies;
        }
    }

    [GeneratedRegex(@"\b[0-9a-f]{40}\b|\b\d{4,5}\b|^\d+$")]
    private static partial Regex Varying();

    private string NameOf(string word) =>
        Array.FindIndex([.. _group.Servers, .. _group.Sentinels], at => $"{at.Port}" == word) is >= 0 and int i ? $"port{i % 3}" : "x";
}
