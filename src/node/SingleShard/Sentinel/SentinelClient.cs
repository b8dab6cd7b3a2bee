using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>A connection of the sentinel port. It has no session, so the server's data cannot be reached through it.</summary>
internal sealed class SentinelClient(
    NodeState node, ServingModule serving, SentinelCommands commands, SentinelClients clients, Link link) : ILinkOwner
{
    private const int MaxRequestBytes = 16 * 1024, MaxSubscriptions = 256;

    // Above the first, no request is read. Above the second, a subscriber is disconnected.
    private const int PausingOutputBytes = 64 * 1024, MaxOutputBytes = 1024 * 1024;

    private readonly InputBuffer _input = new();
    private readonly RequestParser _parser = new();
    private readonly SortedSet<string> _channels = new(StringComparer.Ordinal), _patterns = new(StringComparer.Ordinal);
    private readonly OutputQueue _discarded = new(node.Segments);
    private (string Name, MonotonicMs At) _last = ("NULL", node.Now.Monotonic);
    private bool _isSilent;
    private bool _skipsNext;
    private bool _isClosed;

    public long Id { get; } = ++clients.Accepted;

    public MonotonicMs CreatedAt { get; } = node.Now.Monotonic;

    public Link Link => link;

    public ReplyWriter Reply { get; } = new(link.Output, node.Segments);

    public bool IsLoggedIn { get; set; }

    /// <summary>The user of the node as whom it has logged in, if any.</summary>
    public User? User { get; set; }

    public string Name { get; set; } = "";

    public string UserName => User?.Name ?? UserTable.DefaultName;

    public string LibraryName { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    public SentinelTracking Tracking { get; } = new();

    public bool IsSubscribed => _channels.Count + _patterns.Count > 0;

    public void Opened(Link link) => Invariant.Unreachable("a link of the sentinel port is accepted, not opened");

    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (_isClosed) return;
        _input.Append(bytes);
        Continue();
    }

    public void Drained(Link link) => Continue();

    public void Closed(Link link, LinkFault fault) => Forget();

    /// <summary>A call begins.</summary>
    public void Calls(string name) => _last = (name, node.Now.Monotonic);

    /// <summary>Appends its line of CLIENT LIST.</summary>
    public void Describe(StringBuilder text, MonotonicMs now)
    {
        string flags = (IsSubscribed ? "P" : "") + (Tracking.IsOn ? "t" : "");
        text.Append(CultureInfo.InvariantCulture, $"id={Id} addr={link.Remote} laddr={link.Local} fd={link.Descriptor} name={Name} "
            + $"age={(now - CreatedAt) / 1000} idle={(now - _last.At) / 1000} flags={(flags.Length > 0 ? flags : "N")} db=0 "
            + $"sub={_channels.Count} psub={_patterns.Count} ssub=0 multi=-1 watch=0 qbuf={_input.Length} "
            + $"qbuf-free={_input.Capacity - _input.Length} argv-mem=0 multi-mem=0 rbs={link.Output.Capacity} rbp={link.Output.Capacity} "
            + $"obl={link.Output.Length} oll=0 omem={link.Output.Length} tot-mem={_input.Capacity + link.Output.Capacity} events=r "
            + $"cmd={_last.Name} user={UserName} redir={Tracking.Redirection} resp={(Reply.Resp3 ? 3 : 2)} lib-name={LibraryName} "
            + $"lib-ver={LibraryVersion}\n");
    }

    /// <summary>CLIENT REPLY, before its own reply. False if the mode is unknown.</summary>
    public bool ChooseReplies(string mode)
    {
        if (mode is not ("on" or "off" or "skip")) return false;
        (_isSilent, _skipsNext) = (mode == "off" || (_isSilent && mode == "skip"), mode == "skip");
        Reply.TurnTo(mode == "on" ? link.Output : _discarded, Reply.Resp3);
        return true;
    }

    /// <summary>Sends a last reply.</summary>
    public void Refuse(string reply)
    {
        link.Output.Write(Encoding.Latin1.GetBytes(reply));
        Close(CloseMode.AfterFlush);
    }

    public void Close(CloseMode mode)
    {
        Forget();
        if (mode == CloseMode.AfterFlush) serving.Commit.Send(link);
        link.Close(node.Host, mode);
    }

    public void Subscribe(string kind, string[] names, bool arePatterns)
    {
        if (_channels.Count + _patterns.Count + names.Length > MaxSubscriptions)
        {
            Reply.Error($"ERR A connection of the sentinel port may have {MaxSubscriptions} subscriptions at most");
            return;
        }

        foreach (string name in names)
        {
            (arePatterns ? _patterns : _channels).Add(name);
            Confirm(kind, name);
        }
    }

    /// <summary>Without names, from all.</summary>
    public void Unsubscribe(string kind, string[] names, bool arePatterns)
    {
        SortedSet<string> subscribed = arePatterns ? _patterns : _channels;
        if (names.Length == 0 && subscribed.Count == 0) Confirm(kind, null);
        foreach (string name in names.Length > 0 ? names : [.. subscribed])
        {
            subscribed.Remove(name);
            Confirm(kind, name);
        }
    }

    public void ForgetSubscriptions()
    {
        _channels.Clear();
        _patterns.Clear();
    }

    /// <summary>Sends an event, if the client has subscribed to it. Its text has the addresses that this client can use.</summary>
    public void Deliver(string channel, Func<Link, string> message)
    {
        if (_channels.Contains(channel)) Push("message", channel, message(link));
        foreach (string pattern in _patterns.Where(pattern => Glob.Matches(Bytes(pattern), Bytes(channel))))
            Push("pmessage", pattern, channel, message(link));
        if (link.Output.Length > MaxOutputBytes || link.Output.IsCut) Close(CloseMode.Now);
        else if (!link.Output.IsEmpty) serving.Commit.Send(link);
    }

    /// <summary>Runs the requests that wait.</summary>
    public void Continue()
    {
        while (!_isClosed && !clients.ArePaused && link.Output.Length < PausingOutputBytes && TakeRequest() is { } words) Run(words);
        if (_isClosed) return;
        link.WantsDrained = link.Output.Length >= PausingOutputBytes;
        link.SetReading(node.Host, ReadingStop.Owner, !link.WantsDrained && !clients.ArePaused);
        if (!link.Output.IsEmpty) serving.Commit.Send(link);
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private void Push(params ReadOnlySpan<string> parts)
    {
        Reply.Push(parts.Length);
        foreach (string part in parts) Reply.Bulk(Bytes(part));
    }

    private void Confirm(string kind, string? name)
    {
        Reply.Push(3);
        Reply.Bulk(kind);
        if (name is null) Reply.Null();
        else Reply.Bulk(Bytes(name));
        Reply.Integer(_channels.Count + _patterns.Count);
    }

    private void Forget()
    {
        _isClosed = true;
        _input.Release();
        _parser.Release();
        clients.Forget(this);
    }

    private void Run(string[] words)
    {
        if (_isSilent || _skipsNext) Reply.TurnTo(_discarded, Reply.Resp3);
        _skipsNext = false;
        clients.Calls++;
        commands.Run(this, words);
        Reply.TurnTo(link.Output, Reply.Resp3);
        _discarded.Clear();
    }

    // Null if none is complete. Texts are Latin-1: one character for each byte.
    private string[]? TakeRequest()
    {
        ReadOnlySpan<byte> bytes = _input.Waiting[..Math.Min(_input.Length, MaxRequestBytes)];
        _parser.Reset();
        ParseOutcome outcome = _parser.Parse(bytes, new RequestLimits { MaxBulkLength = MaxRequestBytes });
        if (_parser.Count == 0)
        {
            if (outcome == ParseOutcome.Malformed) Refuse($"-ERR Protocol error: {_parser.Fault.ReplaceLineEndings(" ")}\r\n");
            else if (bytes.Length == MaxRequestBytes)
                Refuse($"-ERR A request to the sentinel port has {MaxRequestBytes} bytes at most\r\n");
            return null;
        }

        Arguments call = _parser.Request(0, bytes);
        string[] words = new string[call.Count];
        for (int i = 0; i < words.Length; i++) words[i] = Encoding.Latin1.GetString(call[i]);
        _input.Consume(_parser.EndOf(0));
        return words;
    }
}
