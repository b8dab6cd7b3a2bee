using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Commands.Tests;

/// <summary>A production node in this process without sockets: a test passes bytes in, reads the replies, and controls the time.</summary>
public sealed class TestNode
{
    private long _monotonicUs = 1_000_000_000;
    private long _wallUs = 1_700_000_000_000_000;
    private long _links;

    public TestNode(Action<NodeOptions>? configure = null)
    {
        var options = new NodeOptions();
        configure?.Invoke(options);
        Host = new FakeHost();
        Node = new Node(options, Host, seed: 7);
        ExecutedCommands.Watch(Node);
        Node.Start(Now);
        DoFileWork();
        foreach (Listener listener in Host.Listeners.ToArray()) Node.ListenerOpened(Now, listener, null);
        Node.EndBatch(Now);
        Sink = new PropagationLog();
        Node.Serving.Sinks.Add(Sink);
    }

    public FakeHost Host { get; }

    public Node Node { get; }

    /// <summary>The commands that the node would propagate to replicas and to the log.</summary>
    public PropagationLog Sink { get; }

    public StepTime Now => new(_wallUs, _monotonicUs);

    public long WallMs => _wallUs / 1000;

    // When it starts, the node locks its data file and looks for one: there is none.
    private void DoFileWork()
    {
        while (Host.Submitted.Find(static work => work is FileWork) is FileWork file)
        {
            if (file.Verb == FileVerb.Read) file.Fault = FileFault.NotFound;
            Host.Submitted.Remove(file);
            Node.WorkDone(Now, file);
        }
    }

    public TestClient Connect(string address = "127.0.0.1")
    {
        var link = new Link(LinkKind.Client, Node.State.Segments)
        {
            Number = ++_links,
            Listener = Host.Listeners[0],
            Remote = new Endpoint(address, 40000 + (int)_links),
            Local = new Endpoint("127.0.0.1", 6379),
            Descriptor = 10 + (int)_links,
        };
        Node.LinkOpened(Now, link);
        Node.EndBatch(Now);
        return new TestClient(this, link);
    }

    /// <summary>Advances the time, with all periodic work of the node.</summary>
    public void Pass(long milliseconds)
    {
        for (long step = 0; step < milliseconds;)
        {
            long part = Math.Min(milliseconds - step, 20);
            step += part;
            _monotonicUs += part * 1000;
            _wallUs += part * 1000;
            Tick();
        }
    }

    /// <summary>Advances the clocks without periodic work.</summary>
    public void Jump(long milliseconds) => JumpUs(milliseconds * 1000);

    public void JumpUs(long microseconds)
    {
        _monotonicUs += microseconds;
        _wallUs += microseconds;
    }

    public void Tick()
    {
        Node.Tick(Now);
        Node.EndBatch(Now);
    }
}

/// <summary>A client of a <see cref="TestNode"/>.</summary>
public sealed class TestClient(TestNode node, Link link)
{
    public Link Link => link;

    public Session Session => (Session)link.Owner!;

    public bool IsClosed => node.Host.Closed.Exists(c => ReferenceEquals(c.Link, link));

    /// <summary>Sends raw bytes, and returns the bytes of all replies so far.</summary>
    public string Raw(string bytes)
    {
        Send(Encoding.Latin1.GetBytes(bytes));
        return Read();
    }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        node.Node.Received(node.Now, link, bytes);
        node.Node.EndBatch(node.Now);
    }

    /// <summary>Runs a command whose arguments are separated by spaces, and returns the bytes of the reply.</summary>
    public string Run(string line) => Call(line.Split(' '));

    /// <summary>Runs a command, and returns the bytes of the reply.</summary>
    public string Call(params string[] words)
    {
        Send(Encode(words));
        return Read();
    }

    /// <summary>Returns the bytes that wait to be sent to the client, and removes them.</summary>
    public string Read()
    {
        string text = Encoding.Latin1.GetString(link.Output.ToArray());
        if (text.Length > 0) link.Output.Consume(text.Length);
        return text;
    }

    public void Disconnect()
    {
        node.Node.LinkClosed(node.Now, link, LinkFault.ClosedByPeer);
        node.Node.EndBatch(node.Now);
    }

    public static byte[] Encode(params string[] words)
    {
        var text = new StringBuilder($"*{words.Length}\r\n");
        foreach (string word in words) text.Append($"${word.Length}\r\n{word}\r\n");
        return Encoding.Latin1.GetBytes(text.ToString());
    }
}

/// <summary>Records every propagated command as a line of arguments, preceded by the database if that is not 0.</summary>
public sealed class PropagationLog : IPropagationSink
{
    public List<string> Lines { get; } = [];

    public bool IsWanted { get; set; } = true;

    public bool WantsOwn => IsWanted;

    public bool Wants(Session session) => IsWanted && (session.Flags & SessionFlags.Primary) == 0;

    public void BeginTransaction() => Add(0, ["MULTI"]);

    public void EndTransaction() => Add(0, ["EXEC"]);

    public void Append(int database, ReadOnlySpan<byte> encoded, PropagationTarget target)
    {
        string[] parts = Encoding.Latin1.GetString(encoded).Split("\r\n");
        var words = new List<string>();
        for (int i = 2; i < parts.Length; i += 2) words.Add(parts[i]);
        Add(database, words);
    }

    /// <summary>Returns the lines so far, and removes them.</summary>
    public string Take()
    {
        string all = string.Join(" | ", Lines);
        Lines.Clear();
        return all;
    }

    private void Add(int database, List<string> words) => Lines.Add((database <= 0 ? "" : $"[{database}] ") + string.Join(' ', words));
}
