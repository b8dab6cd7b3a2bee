using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>Requests as RFC 9110 and RFC 9112 allow and forbid them. A "|" is a line end.</summary>
public sealed class HttpTests
{
    private const string Get = "GET /metrics HTTP/1.1|";
    private const string Local = Get + "Host: localhost|";

    private readonly NetClient _client = NetScene.Fresh(static options => options.MetricsPort = 9121).Host.ConnectToWeb();

    [Theory]
    [InlineData(Local + "Accept: text/plain|Accept: */*|X-Forwarded-For: 10.0.0.1|x-forwarded-for: 10.0.0.2|Cookie: a=1|Cookie: b=2||")]
    [InlineData(Local + "Content-Length: 0|Content-Length: 0||")]
    [InlineData(Local + "Content-Length: 00|Empty:|User-Agent:\tm\u00fcller\t||")]
    [InlineData(Local + "Connection: keep-alive, x-disclose||")]
    [InlineData(Local + "Origin: http://LOCALHOST:80||")]
    [InlineData(Local + "Origin: https://localhost||")]
    [InlineData(Get + "host:LOCALHOST:9121||")]
    [InlineData(Get + "Host: localhost.:9121||")]
    [InlineData(Get + "Host: [FE80::1%25eth0]:9121||")]
    [InlineData("GET http://127.0.0.1:9121/metrics?a=b HTTP/1.1|Host: other.example||")]
    [InlineData("GET HTTP://localhost HTTP/1.1|Host: localhost||")]
    [InlineData("GET /health/../%6detrics HTTP/1.1|Host: localhost||")]
    [InlineData("GET /metrics HTTP/1.2|Host: localhost||")]
    [InlineData("||" + Local + "|")]
    [InlineData("GET /health/live HTTP/1.1||")]
    [InlineData("GET /metrics HTTP/1.1\nHost: localhost\n\n")]
    public void A_valid_request_is_answered_also_byte_by_byte_and_the_connection_stays_open(string request)
    {
        Assert.StartsWith("HTTP/1.1 200 OK\r\n", Send(request), StringComparison.Ordinal);
        foreach (char c in request.Replace("|", "\r\n", StringComparison.Ordinal)) _client.Send([(byte)c]);
        Assert.StartsWith("HTTP/1.1 200 OK\r\n", _client.Read(), StringComparison.Ordinal);
        Assert.False(_client.IsClosed);
    }

    [Theory]
    [InlineData("GET /metrics HTTP/1.0||", 200)]
    [InlineData(Local + "Connection: keep-alive|Connection: TE, Close||", 200)]
    [InlineData(Local + "HOST: localhost||", 400)]
    [InlineData(Get + "Host: localhost:x||", 400)]
    [InlineData(Get + "Host: localhost/x||", 400)]
    [InlineData(Get + "Host: [::1||", 400)]
    [InlineData(Local + "Content-Length: 0|Content-Length: 5||", 400)]
    [InlineData(Local + "Content-Length: -0||", 400)]
    [InlineData(Local + "Content-Length:||", 400)]
    [InlineData(Local + "Content-Length: 5||hello", 400)]
    [InlineData(Local + "Transfer-Encoding:||", 400)]
    [InlineData(Local + "Transfer-Encoding: chunked|Content-Length: 0||", 400)]
    [InlineData(Local + "A: b| c||", 400)]
    [InlineData(Local + "A: b\rc||", 400)]
    [InlineData(Local + "A(: b||", 400)]
    [InlineData("GET http://user@localhost/metrics HTTP/1.1|Host: localhost||", 400)]
    [InlineData("GET ftp://localhost/metrics HTTP/1.1|Host: localhost||", 400)]
    [InlineData("GET http:///metrics HTTP/1.1|Host: localhost||", 400)]
    [InlineData("GET * HTTP/1.1|Host: localhost||", 400)]
    [InlineData("POST /metrics HTTP/1.1|Host: localhost|Content-Length: 41||" + Local + "|", 405)]
    [InlineData("PRI * HTTP/2.0||", 505)]
    public void This_request_is_the_last_one_of_its_connection(string request, int status)
    {
        string response = Send(request);
        Assert.StartsWith($"HTTP/1.1 {status} ", response, StringComparison.Ordinal);
        Assert.Equal(0, response.LastIndexOf("HTTP/1.1 ", StringComparison.Ordinal));
        Assert.True(_client.IsClosed);
    }

    [Theory]
    [InlineData("GET http://other.example/metrics HTTP/1.1|Host: localhost||", 403)]
    [InlineData(Get + "Host: localhost.other.example||", 403)]
    [InlineData(Local + "Origin: http://localhost:8080||", 403)]
    [InlineData(Local + "Origin: null||", 403)]
    [InlineData(Local + "Origin: http://localhost|Origin: http://other.example||", 403)]
    [InlineData("GET /health%2Flive HTTP/1.1|Host: localhost||", 404)]
    [InlineData("OPTIONS * HTTP/1.1|Host: localhost||", 405)]
    [InlineData("CONNECT localhost:80 HTTP/1.1|Host: localhost:80||", 405)]
    [InlineData("get /metrics HTTP/1.1|Host: localhost||", 501)]
    public void A_valid_request_can_be_refused(string request, int status) =>
        Assert.StartsWith($"HTTP/1.1 {status} ", Send(request), StringComparison.Ordinal);

    [Theory]
    [InlineData(7_950, 200)]
    [InlineData(9_000, 414)]
    public void The_length_of_a_target_is_limited(int length, int status) =>
        Assert.StartsWith($"HTTP/1.1 {status} ", Send($"GET /metrics?{new string('a', length)} HTTP/1.1|Host: localhost||"),
            StringComparison.Ordinal);

    [Fact]
    public void A_response_has_a_date_and_that_to_HEAD_has_no_content_even_if_it_is_an_error()
    {
        string response = Send("HEAD /metrics HTTP/1.1|Host: [||");
        Assert.Matches(@"\r\nDate: Fri, 15 Jan 2027 \d\d:\d\d:\d\d GMT\r\n", response);
        Assert.EndsWith("\r\n\r\n", response, StringComparison.Ordinal);
    }

    private string Send(string request)
    {
        _client.Send(Encoding.Latin1.GetBytes(request.Replace("|", "\r\n", StringComparison.Ordinal)));
        return _client.ReadAll();
    }
}
