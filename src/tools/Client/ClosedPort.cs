namespace Hexad.Client;

/// <summary>The client port of a machine that has closed it, because its nodes reach no shard that serves.</summary>
public static class ClosedPort
{
    /// <summary>The field of <c>INFO cluster</c> that such a node has.</summary>
    public const string Field = "cluster_port_isolated";

    private const int TimeoutMs = 2000;

    /// <summary>Lines for a user whose connection has been refused; empty unless a node of that machine names this reason.</summary>
    public static string Explain(Endpoint refused, MachineAccess machine)
    {
        Endpoint node = refused with { Port = machine.Node.Port };
        return !machine.IsClientPort(refused) || !IsReportedBy(node, machine.Complete(Credentials.None)) ? ""
            : $"{refused.Host} has closed this port, since it reaches no shard that serves. It opens it again by itself.\n"
                + $"Use another machine with -h, or ask its node with -p {node.Port}. 'hexad status' names the cause.\n";
    }

    private static bool IsReportedBy(Endpoint node, Credentials login)
    {
        using var client = new NodeClient([node], login, new CallTimeouts(TimeoutMs));
        // If the node is down too, the first error says enough.
        return client.Call("INFO", "cluster").Value is { } info && InfoText.Number(info.Text, Field) == 1;
    }
}
