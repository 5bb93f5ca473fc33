package callers;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** An ordinary program of Spring Cloud: registers itself if it may, and calls others by their names. */
@SpringBootApplication
@RestController
public class App {
  private final DiscoveryClient discovery;
  private final RestClient rest;

  App(DiscoveryClient discovery, RestClient.Builder builder) {
    this.discovery = discovery;
    this.rest = builder.build();
  }

  @Bean
  @LoadBalanced
  static RestClient.Builder builder() {
    SimpleClientHttpRequestFactory factory = new SimpleClientHttpRequestFactory();
    factory.setConnectTimeout(2000);
    factory.setReadTimeout(5000);
    return RestClient.builder().requestFactory(factory);
  }

  @GetMapping("/")
  String itself() {
    return "spring";
  }

  @GetMapping("/found/{name}")
  Object found(@PathVariable String name) {
    return discovery.getInstances(name).stream()
        .map((ServiceInstance one) -> Map.of("host", one.getHost(), "port", one.getPort())).toList();
  }

  @GetMapping("/call/{name}")
  String call(@PathVariable String name) {
    return rest.get().uri("http://" + name + "/").retrieve().body(String.class);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(App.class, arguments);
  }
}
