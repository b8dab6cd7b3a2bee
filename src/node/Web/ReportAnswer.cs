using Hexad.Calls;
using Hexad.Core;

namespace Hexad.Web;

/// <summary>What a node answers to a question of the page: JSON, or an error that begins with its code, as in RESP.</summary>
internal readonly record struct ReportAnswer(string? Json, string Error = "")
{
    /// <summary>Why an RPC has brought no reply.</summary>
    public CallFault Fault { get; init; }

    public static ReportAnswer Failure(string error) => new(null, error);

    /// <summary>An error is never 401: the browser would forget the login, which is good at this node.</summary>
    public WebResponse ToResponse() => Json is not null ? new WebResponse("200 OK", Json, "application/json") : Error.Split(' ', 2) switch
    {
        ["NOPERM" or "WRONGPASS" or "NOAUTH" or "DENIED", string text] => new WebResponse("403 Forbidden", text + "\n"),
        ["NOTFOUND", string text] => new WebResponse("404 Not Found", text + "\n"),
        _ when IsOfOtherServer => new WebResponse("501 Not Implemented", "The node is another server.\n"),
        ["ERR", string text] => new WebResponse("400 Bad Request", text + "\n"),
        string[] parts => new WebResponse("503 Service Unavailable", parts[^1] + "\n"),
    };

    private bool IsOfOtherServer =>
        ForeignText.ErrorOf(Error) is KnownError.UnknownCommand or KnownError.UnknownSubcommand or KnownError.WrongArity;
}
