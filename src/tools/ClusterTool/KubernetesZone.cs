using System;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// Finds the zone of the pod in which it runs. Before 1.35, Kubernetes does not give it to pods. The labels of a machine can only be read
/// with a right for the whole Kubernetes cluster, but the EndpointSlices of a Service have the zone of each pod, and are in its namespace.
/// </summary>
/// <param name="environment">The variables of the pod.</param>
/// <param name="accountFolder">The folder with the token, the namespace and the authority of the service account.</param>
public sealed class KubernetesZone(Func<string, string?> environment, string accountFolder)
{
    private const string AccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const int PatienceSeconds = 20, TimeoutMs = 5000, PauseMs = 250;
    private const int MaxResponseBytes = 16 << 20;

    public static ProgramHelp Help => new("kubernetes-zone", "SERVICE FILE", """
        Writes the zone of this pod into FILE, as the option availability-zone. It is for an init container whose service account may list
        endpointslices, and whose variable POD_UID is metadata.uid. SERVICE must select the pod. If the zone is not found within 20 s,
        FILE keeps its zone, and the exit code is 0: a node must be able to start without the API server.
        """, [], "hexad-nodes /data/zone.conf");

    /// <summary>Runs the program; returns the exit code.</summary>
    public static int Run(string name, string[] arguments)
    {
        if (arguments is not [var service, var file] || service.StartsWith('-'))
        {
            bool isAsked = arguments is ["--help" or "-h"];
            (isAsked ? Console.Out : Console.Error).Write(Help.Text());
            return isAsked ? 0 : 1;
        }

        Console.WriteLine(new KubernetesZone(Ambient.Variable, AccountFolder).Store(service, file, TimeSpan.FromSeconds(PatienceSeconds)));
        return 0;
    }

    /// <summary>Looks for the zone until it is found or the time is over, and stores it. Returns a line for the log.</summary>
    public string Store(string service, string file, TimeSpan patience)
    {
        long start = Ambient.Timestamp;
        string? zone;
        string fault;
        // The pod appears there when the kubelet has reported its address.
        while ((zone = Find(service, out fault)) is null && Ambient.Elapsed(start) < patience) Ambient.Sleep(PauseMs);
        if (zone is null) return $"Warning: the zone was not found: {fault}. The node keeps the zone that it had, if any.";
        try
        {
            Replace(file, zone.Length == 0 ? "" : $"availability-zone {zone}\n");
            return zone.Length == 0 ? "The machine has no label topology.kubernetes.io/zone." : $"The zone is {zone}.";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A node starts on a full disk, too.
            return $"Warning: the zone {zone} was not stored: {e.Message}";
        }
    }

    private static void Replace(string file, string text)
    {
        string draft = file + ".tmp";
        using (Stream stream = Files.Open(draft, FileMode.Create, FileAccess.ReadWrite))
        {
            stream.Write(Encoding.ASCII.GetBytes(text));
            Files.Sync(stream);
        }

        Files.Move(draft, file, overwrite: true);
    }

    /// <summary>The zone; empty if the machine has none; null if it is not known, with the reason.</summary>
    private string? Find(string service, out string fault)
    {
        try
        {
            using JsonDocument slices = JsonDocument.Parse(ListSlices(service));
            string? uid = environment("POD_UID");
            JsonElement own = Elements(slices.RootElement, "items").SelectMany(static slice => Elements(slice, "endpoints")).FirstOrDefault(
                endpoint => endpoint.TryGetProperty("targetRef", out JsonElement pod) && Text(pod, "uid") == uid);
            fault = $"the Service {service} does not list the pod whose uid is POD_UID";
            if (own.ValueKind == JsonValueKind.Undefined) return null;
            string zone = Text(own, "zone");
            fault = "its name is no valid label";
            return zone.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.') ? zone : null;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException or UnauthorizedAccessException
            or CryptographicException or FormatException or JsonException or InvalidOperationException)
        {
            fault = (e is HttpRequestException ? e.GetBaseException() : e).Message.TrimEnd('.');
            return null;
        }
    }

    private string ListSlices(string service)
    {
        if (environment("KUBERNETES_SERVICE_HOST") is not { } host
            || !ushort.TryParse(environment("KUBERNETES_SERVICE_PORT"), out ushort port))
            throw new IOException("KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set");
        string Account(string name) => Files.ReadAllText(Path.Combine(accountFolder, name)).Trim();
        string selector = Uri.EscapeDataString($"kubernetes.io/service-name={service}");
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(Account("ca.crt"));
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = trust;
#pragma warning disable RS0030 // This program runs in an init container, and never in the simulator.
        using var client = new HttpClient(handler)
        {
            BaseAddress = new UriBuilder(Uri.UriSchemeHttps, host, port).Uri,
            Timeout = TimeSpan.FromMilliseconds(TimeoutMs),
            MaxResponseContentBufferSize = MaxResponseBytes,
            DefaultRequestHeaders = { Accept = { new("application/json") }, Authorization = new("Bearer", Account("token")) },
        };
        return client.GetStringAsync($"/apis/discovery.k8s.io/v1/namespaces/{Account("namespace")}/endpointslices?labelSelector={selector}")
            .GetAwaiter().GetResult();
#pragma warning restore RS0030
    }

    private static JsonElement[] Elements(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement list) && list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()] : [];

    private static string Text(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement text) ? text.GetString() ?? "" : "";
}
