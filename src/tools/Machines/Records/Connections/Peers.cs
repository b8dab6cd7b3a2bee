using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>Calls the services of machines. <c>ServiceRequests</c> answers them.</summary>
internal static class Peers
{
    private const int ConnectTimeoutMs = 3000, PromptReplyMs = 8000, LongestWorkMs = 300_000;

    /// <summary>A node's error may say that nothing was changed, but its service has stored the secrets before.</summary>
    public static MachineException Unfinished(MachineException step) => new(
        "The change has begun, and what machines have stored so far is not undone. "
        + $"This is about the failed step alone:\n  {step.Message}\nMend that, and repeat the command.");

    /// <summary>The services of this cluster's machines, with this machine's first.</summary>
    public static List<Endpoint> Of(MachineDirectory machine) => Endpoints(CallOwn(machine, "MACHINES"));

    public static string[] CallOwn(MachineDirectory machine, string request, params string[] arguments) =>
        Call(machine, machine.Settings.ServiceAt(machine.Settings.Address), request, arguments);

    /// <summary>Sends a request as a machine of the cluster.</summary>
    public static string[] Call(MachineDirectory machine, Endpoint service, string request, params string[] arguments)
    {
        try
        {
            return Send(service, machine.ServiceTls, [request, machine.Secret(MachineSecrets.ServiceKey), .. arguments]);
        }
        catch (ConnectionException e)
        {
            throw new MachineException($"The service of the machine {service.Host} does not answer at port {service.Port}: {e.Message}. "
                + "Start it there with 'hexad service start'."
                + (service.Host == machine.Settings.Address ? ""
                    : $" If it is gone for good, run 'hexad drain {service.Host} --lost' in its cluster."));
        }
    }

    /// <summary>Sends a request to the first service that takes it. If none does, the error is that of the first.</summary>
    public static (Endpoint Service, string[] Reply) CallAny(
        MachineDirectory machine, IEnumerable<Endpoint> services, string request, params string[] arguments)
    {
        MachineException? first = null;
        foreach (Endpoint service in services)
        {
            try
            {
                return (service, Call(machine, service, request, arguments));
            }
            catch (MachineException e)
            {
                first ??= e;
            }
        }

        throw first ?? new MachineException("This machine knows no other.");
    }

    /// <summary>
    /// Sends a request. A <see cref="ConnectionException"/> means that the service does not answer. A refusal is a
    /// <see cref="MachineException"/>, and so is a request that a running service has not finished.
    /// </summary>
    public static string[] Send(Endpoint service, ClientTls tls, params string[] request)
    {
        // "hexad status" waits for these, and must not wait long for a machine that hangs.
        int timeoutMs = request[0] == "REPORT" ? PromptReplyMs : RequestListener.MaxIdleMs;
        using Connection connection =
            Connection.Open(service, new ConnectOptions { ConnectTimeoutMs = ConnectTimeoutMs, ReplyTimeoutMs = timeoutMs, Tls = tls });
        Reply reply = request[0] is "HELLO" or "REPORT" ? connection.Call(request) : CallPatiently(connection, tls, request);
        return reply.IsError ? throw new MachineException(reply.Text) : [.. reply.Elements.Select(static element => element.Text)];
    }

    /// <summary>Runs a function with TLS that trusts these authorities. Once it has connected, that keeps them without a file.</summary>
    public static T Trusting<T>(string authorities, Func<ClientTls, T> connect)
    {
        string file = Files.CreateTemporary();
        try
        {
            Files.WriteAllText(file, authorities);
            return connect(new ClientTls(new TlsContextOptions { AuthorityFile = file }, null));
        }
        finally
        {
            Files.Delete(file);
        }
    }

    public static List<Endpoint> Endpoints(IEnumerable<string> texts) =>
    [
        .. texts.Select(static text =>
            Endpoint.TryParse(text, out Endpoint endpoint) ? endpoint : throw new MachineException($"'{text}' is no address with a port.")),
    ];

    // A request may have to wait for nodes, a disk or another request. That is no silence while the service answers on other connections.
    public static Reply CallPatiently(Connection connection, ClientTls tls, string[] request)
    {
        Endpoint service = connection.Endpoint;
        long endMs = Ambient.NowMs + LongestWorkMs;
        // The further requests make a machine that has restarted reset the connection.
        for (string[] next = request; ; next = ["HELLO"])
        {
            string? failure;
            try
            {
                connection.Write(next);
                connection.Flush();
                if (connection.WaitReadable(PromptReplyMs)) return connection.Read();
                failure = Ambient.NowMs < endMs ? null : $"no reply for {LongestWorkMs / 1000} s";
            }
            catch (ConnectionException e)
            {
                failure = e.Message;
            }

            Send(service, tls, "HELLO");
            if (failure is null) continue;
            throw new MachineException(
                $"The service of {service.Host} runs, but has not finished the request: {failure}. See its log, and try again.");
        }
    }
}
