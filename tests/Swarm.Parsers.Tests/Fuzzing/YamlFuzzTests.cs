using Swarm.Chaos.Scenarios;
using Swarm.Compose;
using Swarm.Compose.Variables;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class YamlFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        compose → x-a: &a {image: a}↵x-b: &b «any»↵services:↵  web:↵    image: «text»↵«setting*»  db: {«flow»}↵«top»«more»
        more → ¦ ¦ ---↵ ¦ ---↵services:↵  web:↵«setting»«setting*» ¦ include: [«include»]↵
        include → base.yaml ¦ compose.yaml ¦ {path: [base.yaml, base.yaml], env_file: a.env, project_directory: .} ¦ {path: «any»} ¦ «any»
        top → networks: {n: «network»}↵volumes: {v: «volume»}↵secrets: {s: «file»}↵configs: {c: «file»}↵
        network → {} ¦ ~ ¦ {external: true} ¦ {driver: overlay, ipam: {config: [{subnet: «text»}]}} ¦ {labels: «pairs»}
        volume → {} ¦ ~ ¦ {external: {name: «text»}} ¦ {driver_opts: {a: «text»}} ¦ {labels: «pairs»}
        file → {file: a.env} ¦ {environment: SET} ¦ {external: true} ¦ {file: a.env, name: «text»}
        flow → <<: *a ¦ <<: [*a, *a] ¦ image: b, «entry» ¦ <<: *b ¦ extends: web
        setting → ····«entry»↵ ¦ ····«entry»↵ ¦ ····«entry»↵ ¦ ····«key»: «any»↵ ¦ ····command: |↵      «text»↵
        key → ports ¦ volumes ¦ environment ¦ env_file ¦ label_file ¦ extends ¦ depends_on ¦ deploy ¦ healthcheck ¦ build ¦ networks
          ¦ secrets
          ¦ extra_hosts ¦ ulimits ¦ logging ¦ profiles ¦ tmpfs ¦ devices ¦ sysctls ¦ security_opt ¦ expose ¦ group_add ¦ shm_size ¦ <<
        entry → user: «text» ¦ ports: «tag»["«port»", «number»] ¦ ports: [{target: «number», published: «number», mode: host}]
          ¦ volumes: «tag»["«mount»"] ¦ volumes: [{type: tmpfs, target: /t, tmpfs: {size: «size», mode: «number»}}]
          ¦ environment: «tag»«pairs»
          ¦ labels: «pairs» ¦ env_file: [a.env, {path: b.env, required: false}] ¦ extends: {file: base.yaml, service: base} ¦ extends: db
          ¦ depends_on: [db] ¦ depends_on: {web: {condition: service_healthy}} ¦ command: «text» ¦ stop_grace_period: «duration»
          ¦ healthcheck: {test: «text», interval: «duration», retries: «number»} ¦ build: {context: ., args: «pairs», secrets: [s]}
          ¦ networks: {n: {aliases: [«text»]}} ¦ secrets: [{source: s, mode: «number»}] ¦ configs: [c] ¦ extra_hosts: ["a:1.2.3.4", «text»]
          ¦ ulimits: {nofile: {soft: «number», hard: «number»}} ¦ deploy: {«deploy»} ¦ deploy: {«deploy»} ¦ cpus: «number»
          ¦ mem_limit: «size»
          ¦ restart: "on-failure:«number»" ¦ logging: {driver: «text», options: {a: «text»}} ¦ tmpfs: "/t:size=«size»,mode=«number»"
        deploy → replicas: «number» ¦ resources: {limits: {cpus: «number», memory: «size», pids: «number»}} ¦ mode: global
          ¦ update_config: {parallelism: «number», delay: «duration», max_failure_ratio: «number»} ¦ placement: {constraints: [«text»]}
          ¦ restart_policy: {max_attempts: «number», window: «duration»} ¦ resources: {reservations: {cpus: «number»}}
        tag → ¦ ¦ !reset· ¦ !override·
        port → 80 ¦ «number»:«number» ¦ 1-9:1-9/udp ¦ [::1]:«number»:80 ¦ «number»-«number»
        mount → v:/v ¦ ./a:/a:ro ¦ /a ¦ ~/a:/a:z,rshared ¦ «word»:«word»
        pairs → {A: «text»} ¦ [«text», A=1, SET] ¦ {A: ~, B: «number»}
        any → «text» ¦ «number» ¦ ~ ¦ [] ¦ {} ¦ *a ¦ [«any», «any»] ¦ {«key»: «any»} ¦ &c [«any»] ¦ !!binary «text»
        text → a ¦ "«word»«word*»" ¦ '«word»'
        word → a ¦ $$ ¦ $SET ¦ ${A} ¦ ${A:-«word»} ¦ ${SET:+«word»«word»} ¦ ${SET?«word»} ¦ · ¦ \0 ¦ \U0001F600 ¦ /x ¦ =
        env → «line»«line*»
        line → A=«word»«word*»↵ ¦ export B="«word»\n\0101↵«word»" # c↵ ¦ A: '«word»'↵ ¦ A=$A$A↵ ¦ # c↵ ¦ C↵
        scenario → name: s↵story: «text»↵«subject»↵duration: «duration»↵faults:↵  - &f {«fault»}↵«again*»
        subject → cluster: {managers: 3, workers: «number», disk: «size»}↵workloads: [{kind: register, clients: «number», objects: 1}]
          ¦ stack: base.yaml↵probes: [«probe»] ¦ running: [base]↵probes: [«probe»]
        probe → {http: "http://base/", every: «duration»} ¦ {tcp: "base:«number»", p99: «duration»} ¦ {command: [«text»], in: base}
        again → ··- {<<: *f}↵ ¦ ··- {«fault»}↵
        fault → kind: kill, target: leader, every: 1s, for: «span» ¦ kind: «kind», target: «target», every: «span», for: «span»«option»
        kind → kill ¦ pause ¦ partition ¦ delay ¦ loss ¦ cut ¦ flap ¦ clock
        target → leader ¦ worker ¦ manager ¦ task:base ¦ «text»
        option → ¦ , ratio: «number» ¦ , by: «span» ¦ , chance: «number»% ¦ , delay: «span» ¦ , to: base ¦ , rate: «number»mbit
        span → 1s ¦ «duration» ¦ «duration»..«duration»
        """
    );

    [Fact]
    public void Compose_chaos_and_variable_files_are_read_or_refused()
    {
        using var project = new Project();
        project.Write("base.yaml", "services: {base: {image: b, ports: [80], environment: {A: $SET}, volumes: ['./b:/b']}}");
        project.Write("a.env", "A=1\nB=${A}2\n");
        var scenario = Path.Combine(project.Folder, "s.yaml");
        new Fuzzer(output).Run(
            4500,
            Target.Of<ComposeException>("compose", Grammar.Of("compose"), text => project.Load(text), Cost.MaxAllocated),
            Target.Of<ScenarioException>("chaos", Grammar.Of("scenario"), text => ScenarioReader.Read(scenario, new StringReader(text))),
            Target.Of<ComposeException>("env", Grammar.Of("env"), text => EnvironmentFile.Parse(text, ".env", _ => null), Cost.MaxAllocated)
        );
    }
}
