using System;
using System.Net.Sockets;
using System.Text;

using Hexad.Client;

namespace Hexad.Machines;

#pragma warning disable RS0030 // The simulator has no systemd, and so never gets to the socket.

/// <summary>Notifies systemd while no node runs that would, as sd_notify(3) does.</summary>
internal static class Systemd
{
    public static void Notify(string lines, Action<string> log)
    {
        if (Ambient.Variable("NOTIFY_SOCKET") is not { Length: > 1 } name) return;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            socket.SendTo(Encoding.UTF8.GetBytes(lines), new UnixDomainSocketEndPoint(name[0] == '@' ? "\0" + name[1..] : name));
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            log($"Cannot notify systemd at {name}: {e.Message}");
        }
    }
}
