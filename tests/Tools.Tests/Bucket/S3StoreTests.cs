using System;
using System.Collections.Concurrent;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;
using Hexad.Bucket;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The real client, and a server on loopback that gives prepared responses.</summary>
public sealed class S3StoreTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<string> _methods = [];

    public void Dispose() => _listener.Dispose();

    [Fact]
    public void A_body_that_breaks_off_is_asked_for_again()
    {
        using S3Store store = Serve(Response(200, "whole")[..^2], Response(200, "whole"));
        Assert.Equal("whole"u8.ToArray(), store.Read("piece")?.Bytes);
    }

    [Fact]
    public void A_server_without_batches_gets_single_deletions()
    {
        using S3Store store = Serve(Error(400, "NotImplemented"), Response(204, ""), Error(404, "NoSuchKey"), Response(204, ""));
        store.Delete(["a", "b"]);
        store.Delete(["c"]);
        Assert.Equal(["POST", "DELETE", "DELETE", "DELETE"], _methods);
    }

    [Theory]
    [InlineData(501, "NotImplemented", true)]
    [InlineData(412, "PreconditionFailed", true)]
    [InlineData(403, "AccessDenied", false)]
    public void A_refused_form_is_told_from_other_failures(int status, string code, bool isRefusal)
    {
        using S3Store store = Serve(Error(status, code));
        IOException failure = Assert.ThrowsAny<IOException>(() => store.Write("index", "new"u8.ToArray(), "\"old\""));
        Assert.Contains(code, failure.Message);
        Assert.Equal(isRefusal, failure is RequestRefusedException);
    }

    [Fact, Trait("stage", "soak")]
    public void A_throttled_write_is_repeated_after_the_library_has_given_up()
    {
        string throttled = Error(429, "TooManyRequests");
        using S3Store store = Serve(throttled, throttled, throttled, Response(200, ""));
        Assert.Equal("\"v-1\"", store.Write("index", "new"u8.ToArray(), "\"old\""));
        Assert.Equal(["PUT", "PUT", "PUT", "PUT"], _methods);
    }

    private static string Response(int status, string body) =>
        $"HTTP/1.1 {status} -\r\nETag: \"v-1\"\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    private static string Error(int status, string code) => Response(status, $"<Error><Code>{code}</Code></Error>");

    private S3Store Serve(params string[] responses)
    {
        _listener.Start();
        _ = Task.Factory.StartNew(() => Array.ForEach(responses, Respond),
            TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return new S3Store("s3://backups", new S3Settings(name => name switch
        {
            "AWS_ENDPOINT_URL" => $"http://{_listener.LocalEndpoint}",
            "AWS_ACCESS_KEY_ID" or "AWS_SECRET_ACCESS_KEY" or "AWS_SHARED_CREDENTIALS_FILE" => "made-up",
            _ => null,
        }));
    }

    private void Respond(string response)
    {
        using TcpClient client = _listener.AcceptTcpClient();
        using var request = new StreamReader(client.GetStream(), Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        _methods.Enqueue(request.ReadLine()!.Split(' ')[0]);
        long length = 0;
        while (request.ReadLine()?.Split(": ") is [var header, var value, ..])
        {
            if (header == "Content-Length") length = CNumber.Integer(value);
            if (header == "Expect") client.Client.Send("HTTP/1.1 100 Continue\r\n\r\n"u8);
        }

        for (; length > 0; length--) request.Read();
        client.Client.Send(Encoding.ASCII.GetBytes(response));
    }
}
