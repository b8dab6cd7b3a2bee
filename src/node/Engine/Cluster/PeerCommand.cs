using System;
using Hexad.Core;
using Hexad.Engine.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>Commands to the client port of another node.</summary>
internal static class PeerCommand
{
    /// <summary>Sends a command.</summary>
    public static void Send(Node node, Link link, params ReadOnlySpan<string> arguments)
    {
        var encoder = new CommandEncoder();
        encoder.Begin(arguments.Length);
        foreach (string argument in arguments) encoder.Add(LosslessUtf8.GetBytes(argument));
        link.Output.Write(encoder.Bytes);
        node.Commit.Send(link);
    }

    /// <summary>Logs in as masteruser with masterauth. False if no password is set: then there is no reply.</summary>
    public static bool LogIn(Node node, Link link)
    {
        if (node.Options.MasterAuth is not { Length: > 0 } password) return false;
        if (node.Options.MasterUser is { Length: > 0 } user) Send(node, link, "AUTH", user, password);
        else Send(node, link, "AUTH", password);
        return true;
    }
}
