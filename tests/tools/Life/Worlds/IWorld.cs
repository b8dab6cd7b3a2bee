using System;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The simulator, or real processes. Time, threads and connections are those of <see cref="Ambient"/>.</summary>
internal interface IWorld : IDisposable
{
    /// <summary>The operator's directory, for use with <see cref="Files"/>.</summary>
    string Folder { get; }

    /// <summary>The options of <c>hexad cli</c> for TLS.</summary>
    string[] TlsOptions { get; }

    /// <summary>The same for the connections of the test.</summary>
    ClientTls? Tls { get; }

    /// <summary>Runs the main thread of a life.</summary>
    void Run(Action life);

    /// <summary>Adds a machine whose certificate names the address of a load balancer.</summary>
    Machine AddMachine(string host, string balancer);

    /// <summary>Leads new connections for an address to <c>primary-port</c> of the machine that a function chooses.</summary>
    void AddBalancer(string host, Func<Machine?> target);

    /// <summary>Drops the packets from some machines to others; returns what mends that.</summary>
    Action Cut(Machine[] from, Machine[] to);

    /// <summary>Starts <c>hexad cli</c>.</summary>
    ITool StartTool(string[] arguments, string input);
}

/// <summary>A run of <c>hexad cli</c>.</summary>
internal interface ITool
{
    /// <summary>Null while it runs.</summary>
    int? ExitCode { get; }

    /// <summary>Both streams, so far.</summary>
    string Output { get; }

    /// <summary>False after the timeout.</summary>
    bool WaitForExit(int timeoutMs);

    /// <summary>Sends SIGTERM.</summary>
    void Terminate();

    /// <summary>Sends SIGSTOP or SIGCONT.</summary>
    void SetPaused(bool isPaused);

    /// <summary>Sends SIGKILL, and waits for the end.</summary>
    void Kill();
}
