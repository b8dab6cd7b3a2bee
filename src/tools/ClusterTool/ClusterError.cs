using System;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>How the cluster tool prints an error. These forms are those of redis-cli.</summary>
public enum ErrorStyle
{
    /// <summary>On standard output, after <c>[ERR]</c>.</summary>
    Marked,

    Plain,

    StandardError,
}

/// <summary>Why some work on a cluster has failed. A command prints it, and the service puts it into a status.</summary>
public sealed record ClusterError(string Message, FailureCode Code = FailureCode.Rejected, ErrorStyle Style = ErrorStyle.Marked)
{
    private const string Mark = "[ERR] ";

    /// <summary>The error that has led to this one, or null.</summary>
    public ClusterError? Cause { get; init; }

    /// <inheritdoc cref="ConnectionException.IsAbsent"/>
    public bool IsAbsent { get; init; }

    /// <summary>The cause and the message in one line.</summary>
    public string Line => $"{Cause?.Line} {string.Join(' ', Message.Split('\n', StringSplitOptions.TrimEntries))}".TrimStart();

    /// <summary>For a step that words its error in the format of redis-cli, with or without the mark.</summary>
    public static ClusterError Of(string text) => text.TrimStart('\n') is var line && line.StartsWith(Mark, StringComparison.Ordinal)
        ? new ClusterError(line[Mark.Length..])
        : new ClusterError(text, Style: ErrorStyle.Plain);

    public void PrintTo(ClusterLog log)
    {
        Cause?.PrintTo(log);
        if (Style == ErrorStyle.StandardError) log.Refuse(this with { Cause = null });
        else log.Bad(this with { Cause = null });
    }

    /// <summary>As it is printed, without its cause.</summary>
    public override string ToString() => Style == ErrorStyle.Marked ? Mark + Message : Message;
}
