using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Tools.Tests;

/// <summary>
/// A server on a loopback port. A function returns the reply to each command; null closes the connection. The commands are recorded.
/// </summary>
internal sealed class ScriptedServer : IDisposable
{
    // Tests expect the port of a disposed server to refuse. One that the system chooses may go to another test at once.
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take());
    private readonly Func<string[], string?> _answer;

    public ScriptedServer(Func<string[], string?> answer)
    {
        _answer = answer;
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        new Thread(Accept) { IsBackground = true }.Start();
    }

    public int Port { get; }

    /// <summary>The received commands, with their arguments joined by spaces.</summary>
    public ConcurrentQueue<string> Asked { get; } = new();

    public void Dispose() => _listener.Dispose();

    private void Accept()
    {
        try
        {
            while (true)
            {
                Socket client = _listener.AcceptSocket();
                new Thread(() => Serve(client)) { IsBackground = true }.Start();
            }
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            // The test has ended.
        }
    }

    private void Serve(Socket client)
    {
        // A request is an array of bulk strings, so ReplyReader can parse it.
        var reader = new ReplyReader();
        var buffer = new byte[4096];
        bool isAtLineStart = true;
        using (client)
        {
            while (true)
            {
                int count;
                try
                {
                    count = client.Receive(buffer);
                }
                catch (SocketException)
                {
                    return;
                }

                if (count == 0) return;
                // An empty line between two requests is ignored.
                string text = Encoding.Latin1.GetString(buffer, 0, count).Replace("\r\n\r\n*", "\r\n*", StringComparison.Ordinal);
                if (isAtLineStart && text.StartsWith("\r\n*", StringComparison.Ordinal)) text = text[2..];
                isAtLineStart = text.EndsWith('\n');
                // The only request that the tools send inline.
                if (text == "SYNC\r\n") text = "*1\r\n$4\r\nSYNC\r\n";
                reader.Append(Encoding.Latin1.GetBytes(text));
                while (reader.TryRead(out Reply request))
                {
                    var words = new List<string>();
                    foreach (Reply word in request.Elements) words.Add(Encoding.Latin1.GetString(word.Bytes));
                    Asked.Enqueue(string.Join(' ', words));
                    if (_answer([.. words]) is not { } answer) return;
                    client.Send(Encoding.Latin1.GetBytes(answer));
                }
            }
        }
    }
}
