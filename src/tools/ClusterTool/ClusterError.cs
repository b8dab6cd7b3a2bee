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
    /// <summary>The error that has led to this one, or null.</summary>
    public ClusterError? Cause { get; init; }

    /// <inheritdoc cref="ConnectionException.IsAbsent"/>
    public bool IsAbsent { get; init; }

    /// <summary>The cause and the message in one line.</summary>
    public string Line => $"{Cause?.Line} {string.Join(' ', Message.Split('\n', StringSplitOptions.TrimEntries))}".TrimStart();

    public void PrintTo(ClusterLog log)
    {
        Cause?.PrintTo(log);
        if (Style == ErrorStyle.StandardError) log.Refuse(Message);
        else log.Bad(Style == ErrorStyle.Marked ? $"[ERR] {Message}" : Message);
    }
}
