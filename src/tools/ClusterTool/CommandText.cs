using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>The program whose syntax and output format is used.</summary>
public enum CommandLineForm
{
    /// <summary><c>redis-cli --cluster …</c></summary>
    RedisCli,

    /// <summary><c>redis-trib …</c></summary>
    RedisTrib,
}

/// <summary>Commands to type next, in the form that the user prefers and with the options that lead to this cluster.</summary>
/// <param name="Form">The program that the user has started.</param>
/// <param name="Credentials">How it connects.</param>
public sealed record CommandText(CommandLineForm Form, Credentials Credentials)
{
    /// <summary>For a cluster without passwords and TLS.</summary>
    public static readonly CommandText Plain = new(CommandLineForm.RedisCli, Credentials.None);

    /// <summary>An option of the cluster tool.</summary>
    public string Option(string name) => (Form == CommandLineForm.RedisCli ? "--cluster-" : "--") + name;

    /// <summary>A command of the cluster tool.</summary>
    public string Tool(string command) => Form == CommandLineForm.RedisCli
        ? $"{Invocation.Of("cli")}{Credentials.Typed} --cluster {command}" : $"{Invocation.Of("trib")} {command}{Credentials.Typed}";

    /// <summary>A command for a single node.</summary>
    public string Node(string host, int port, string command) =>
        $"{Invocation.Of("cli")}{Credentials.Typed} -h {host} -p {port} {command}";
}
