using System;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Http;

namespace Hexad.Web;

/// <summary>What a page answers.</summary>
/// <param name="Status">Like "200 OK".</param>
/// <param name="Body">The text.</param>
/// <param name="Type">The media type.</param>
/// <param name="Headers">More headers, each with its line end.</param>
public readonly record struct WebResponse(string Status, string Body, string Type = "text/plain; charset=utf-8", string Headers = "");

/// <summary>
/// A connection of HTTP/1.1. It answers one request at a time; the next one waits until the response has been sent. So somebody who sends
/// thousands of requests at once delays no clients, and who does not read the responses gets no more of them.
/// </summary>
public sealed class WebConnection(NodeState node, ServingModule serving, WebModule web, Link link) : ILinkOwner
{
    private readonly InputBuffer _input = new();
    private bool _isClosed, _awaitsAnswer;

    /// <summary>When it was opened, or sent its last request.</summary>
    public MonotonicMs UsedAt { get; set; }

    /// <inheritdoc/>
    public void Opened(Link link)
    {
    }

    /// <inheritdoc/>
    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (_isClosed) return;
        _input.Append(bytes);
        Continue();
    }

    /// <inheritdoc/>
    public void Drained(Link link) => Continue();

    /// <inheritdoc/>
    public void Closed(Link link, LinkFault fault) => Forget();

    /// <summary>Closes the connection.</summary>
    public void Close(CloseMode mode)
    {
        Forget();
        link.Close(node.Host, mode);
    }

    private void Forget()
    {
        _isClosed = true;
        _input.Release();
        web.Forget(this);
    }

    private void Continue()
    {
        if (_isClosed) return;
        if (link.Output.IsEmpty && !_awaitsAnswer) AnswerFirst();
        HoldInput();
    }

    private void HoldInput()
    {
        if (_isClosed) return;
        link.WantsDrained = _input.Length > 0 && !link.Output.IsEmpty;
        node.Host.SetReading(link, _input.Length == 0 || (link.Output.IsEmpty && !_awaitsAnswer));
    }

    private void AnswerFirst()
    {
        if (_input.Waiting is [(byte)'*', ..])
        {
            link.Output.Write("-ERR This is the metrics-port, which speaks HTTP. Send commands to the node's port or tls-port\r\n"u8);
            serving.Commit.Send(link);
            Close(CloseMode.AfterFlush);
            return;
        }

        HttpOutcome outcome = HttpRequest.Read(_input.Waiting, out HttpRequest? request, out int length);
        if (outcome == HttpOutcome.NeedMore) return;
        if (outcome == HttpOutcome.Complete)
        {
            _input.Consume(length);
            web.Used(this);
            _awaitsAnswer = true;
            web.Pages.Get(request!, link, response =>
            {
                _awaitsAnswer = false;
                if (!_isClosed) Answer(response, request!.Method == "HEAD", request.KeepsAlive);
                HoldInput();
            });
            return;
        }

        string status = outcome switch
        {
            HttpOutcome.TooLong => "431 Request Header Fields Too Large",
            HttpOutcome.TargetTooLong => "414 URI Too Long",
            HttpOutcome.OtherVersion => "505 HTTP Version Not Supported",
            _ => "400 Bad Request",
        };
        Answer(new WebResponse(status, status + "\n"), isHead: _input.Waiting.StartsWith("HEAD "u8), keepsAlive: false);
    }

    private void Answer(in WebResponse response, bool isHead, bool keepsAlive)
    {
        byte[] body = Encoding.UTF8.GetBytes(response.Body);
        link.Output.Write(Encoding.Latin1.GetBytes(string.Create(CultureInfo.InvariantCulture,
            $"HTTP/1.1 {response.Status}\r\nContent-Type: {response.Type}\r\nContent-Length: {body.Length}\r\n{response.Headers}" +
            $"Date: {DateTimeOffset.FromUnixTimeMilliseconds(node.Now.Wall.Value):R}\r\n" +
            $"Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n{(keepsAlive ? "" : "Connection: close\r\n")}\r\n")));
        if (!isHead) link.Output.Write(body);
        serving.Commit.Send(link);
        if (!keepsAlive) Close(CloseMode.AfterFlush);
    }
}
