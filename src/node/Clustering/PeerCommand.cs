using System;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Clustering;

/// <summary>Commands to the client port of another node.</summary>
public static class PeerCommand
{
    /// <summary>Sends a command.</summary>
    public static void Send(ServingModule serving, Link link, params ReadOnlySpan<string> arguments)
    {
        var encoder = new CommandEncoder();
        encoder.Begin(arguments.Length);
        foreach (string argument in arguments) encoder.Add(LosslessUtf8.GetBytes(argument));
        link.Output.Write(encoder.Bytes);
        serving.Commit.Send(link);
    }

    /// <summary>Logs in as masteruser with masterauth. False if no password is set: then there is no reply.</summary>
    public static bool LogIn(NodeState node, ServingModule serving, Link link)
    {
        if (node.Options.MasterAuth is not { Length: > 0 } password) return false;
        if (node.Options.MasterUser is { Length: > 0 } user) Send(serving, link, "AUTH", user, password);
        else Send(serving, link, "AUTH", password);
        return true;
    }
}
